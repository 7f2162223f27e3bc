// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package disk is a volume that simulated servers of several hosts share: it
// knows hosts by the numbers of their instances, and takes writes from those
// only, as one with SCSI reservations does. It is a file.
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

// ErrFenced: the volume does not know the host.
var ErrFenced = errors.New("disk: reservation conflict")

// State is what the volume keeps, and what the servers say to each other: the real
// ones do that over their interconnect. Processes stand by instance.
type State struct {
	Hosts   []int // that may write
	Primary int   // 1 + the instance that the last reform has made primary
	Hand    int   // 1 + the instance that asks the primary to hand over
	Rows    []Row // of writers in turns

	Control Control
	// StandbyCluster is what the database that was started last has said of all.
	StandbyCluster bool

	Storage map[int]int // dssservers
	Waiting map[int]int // databases that can be asked
	Stable  map[int]int // those that the last reform has brought together
	Broken  map[int]int // those whose first reform has failed
}

// Row is one write or more by the same process.
type Row struct{ Instance, PID int }

// Control is what stands for pg_control.
type Control struct {
	SystemID uint64 // 0: there is no database
	State    string // as pg_controldata says it
	End      uint64 // of the log, at the last checkpoint
	Term     uint64 // of the last record before it
}

// LogDir is where the log of the database on a volume is.
func LogDir(volume string) string { return volume + ".log" }

// Of gives the entry volume of the first group of a DSS_HOME.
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

// Change reads the state of a volume, lets f change it, and writes it. One
// program after the other does that. An error of f changes nothing.
func Change(volume string, f func(*State) error) error {
	// Servers and tools may run as different users, as with a device.
	lock, err := os.OpenFile(volume, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer lock.Close() // with it the lock goes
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
	// A program may be killed between the two: what stands behind the state is not read.
	if _, err := lock.WriteAt(text, 0); err != nil {
		return err
	}
	return lock.Truncate(int64(len(text)))
}

// Read gives the state of a volume.
func Read(volume string) (v State, err error) {
	err = Change(volume, func(s *State) error { v = *s; return nil })
	return v, err
}

// Mark notes a write.
func (s *State) Mark(r Row) {
	if n := len(s.Rows); n == 0 || s.Rows[n-1] != r {
		s.Rows = append(s.Rows, r)
	}
}

// Write is a write of one host.
func Write(volume string, instance int, f func(*State)) error {
	return Change(volume, func(s *State) error {
		if !slices.Contains(s.Hosts, instance) {
			return ErrFenced
		}
		f(s)
		return nil
	})
}
