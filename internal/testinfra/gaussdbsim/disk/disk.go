// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package disk uses a single file to simulate a volume that is shared by several hosts. Like a
// volume with SCSI reservations, it accepts writes only from registered hosts, which it identifies
// by instance number.
package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/dss"
)

// ErrFenced means that the host is not registered with the volume.
var ErrFenced = errors.New("disk: reservation conflict")

// State holds the volume's content and the messages between the servers. Real servers send such
// messages over their interconnect. The maps hold process IDs by instance.
type State struct {
	Hosts   []int // the hosts that may write
	Primary int   // instance number, plus 1, of the primary chosen by the last reform
	Hand    int   // instance number, plus 1, of the server that requested a switchover
	Rows    []Row // write history; consecutive writes by one process share an entry

	Control Control
	// StandbyCluster is the cluster's run mode, as set by the last database that started.
	StandbyCluster bool

	Storage map[int]int // dssservers
	Waiting map[int]int // databases that respond to requests
	Stable  map[int]int // databases that took part in the last reform
	Broken  map[int]int // databases whose first reform failed
}

// Row is one or more consecutive writes by the same process.
type Row struct{ Instance, PID int }

// Control is the simulated pg_control.
type Control struct {
	SystemID uint64 // 0 if the volume has no database
	State    string // as pg_controldata prints it
	End      uint64 // end of the WAL at the last checkpoint
	Term     uint64 // term of the last record before End
}

// LogDir returns the WAL directory of the database on a volume.
func LogDir(volume string) string { return volume + ".log" }

// Of returns the entry volume of the first volume group in a DSS_HOME.
func Of(home string) (string, error) {
	name := home + "/cfg/dss_vg_conf.ini"
	text, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	groups := dss.ParseVGs(name, string(text)).Groups()
	if len(groups) == 0 {
		return "", fmt.Errorf("%s: no volume group", name)
	}
	return groups[0].Path, nil
}

// Change reads the state of a volume, calls f to modify it, and writes it back, under a lock. If f
// fails, nothing changes.
func Change(volume string, f func(*State) error) error {
	// As with a real device, the servers and tools that open the volume may run as different users.
	lock, err := os.OpenFile(volume, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer lock.Close() // releases the lock
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	s := State{Storage: map[int]int{}, Waiting: map[int]int{}, Stable: map[int]int{}, Broken: map[int]int{}}
	old, err := io.ReadAll(lock)
	if err != nil {
		return err
	}
	if err := json.NewDecoder(bytes.NewReader(old)).Decode(&s); err != nil && err != io.EOF {
		return err
	}
	if err := f(&s); err != nil {
		return err
	}
	text, err := json.Marshal(s)
	if err != nil || bytes.Equal(text, old) {
		return err
	}
	// A program may be killed between these two steps, so readers ignore any data after the state.
	if _, err := lock.WriteAt(text, 0); err != nil {
		return err
	}
	return lock.Truncate(int64(len(text)))
}

// Read returns the state of a volume.
func Read(volume string) (v State, err error) {
	err = Change(volume, func(s *State) error { v = *s; return nil })
	return v, err
}

// Mark records a write.
func (s *State) Mark(r Row) {
	if n := len(s.Rows); n == 0 || s.Rows[n-1] != r {
		s.Rows = append(s.Rows, r)
	}
}

// Write performs a write from one host.
func Write(volume string, instance int, f func(*State)) error {
	return Change(volume, func(s *State) error {
		if !slices.Contains(s.Hosts, instance) {
			return ErrFenced
		}
		f(s)
		return nil
	})
}
