// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// backUp copies etcd's data and returns a function that restores the copy.
func (s *site) backUp() (restore func()) {
	s.Helper()
	data := s.Path("etcd")
	replace := func(from, to string) {
		s.Helper()
		s.store.Stop()
		s.Must(os.RemoveAll(to))
		s.MustRun(exec.Command("cp", "-a", from, to))
		s.Must(s.store.Restart(s.Context()))
	}
	replace(data, data+".backup")
	return func() {
		s.Helper()
		replace(data+".backup", data)
	}
}

// TestStoreIsRestoredFromABackup restores records that name the first member as primary in term 1,
// although another member has become primary since. The managers must detect this automatically,
// and no data may be lost.
func TestStoreIsRestoredFromABackup(t *testing.T) {
	for mode, settings := range map[string]string{
		"quorum": quorumMode,
		"lease":  "durability: {k: 1}, ttl: 10s, heartbeat: 1s, storeLimit: 2s",
	} {
		t.Run(mode, func(t *testing.T) {
			s := newSite(t, settings)
			first := s.primary(nil, 2)
			restore := s.backUpAndMoveOn()
			restore()
			s.write(3)
			s.healed(1)
			s.SignalServer(syscall.SIGKILL, s.primary(nil, 2))
			s.write(4)

			// Stop all members, restore the store, and start the primary named in the old records
			// first.
			s.stopInTurn()
			restore()
			s.Start(first)
			s.AwaitStatus(s.admin, "a member that waits for the others", alarmSays("older records than the databases"))
			s.Start(s.Others(first)...)
			s.write(5)
			s.healed(1)
			s.hasRows(5)
		})
	}
}

// TestStoreIsRestoredUnderAHigherRevision covers a restore after which etcd's revision is higher
// than before, so only the content of the cluster records reveals the restore. etcd's manual
// recommends raising the revision during a restore, and writes by other clients also raise it.
func TestStoreIsRestoredUnderAHigherRevision(t *testing.T) {
	s := newSite(t, quorumMode)
	s.primary(nil, 2)
	restore := s.backUpAndMoveOn()
	client, err := s.store.Client(nil)
	s.Must(err)
	defer client.Close()
	put := func() int64 {
		done, err := client.Put(s.Context(), "another client's key", "")
		s.Must(err)
		return done.Header.Revision
	}
	func() {
		s.Signal(syscall.SIGSTOP, s.Hosts...)
		defer s.Signal(syscall.SIGCONT, s.Hosts...)
		was := put()
		restore()
		for put() <= was {
		}
	}()
	s.write(3)
	s.healed(1)
	s.hasRows(3)
}

// backUpAndMoveOn writes a row, backs up the store, makes another member primary, and writes a
// second row.
func (s *site) backUpAndMoveOn() (restore func()) {
	s.Helper()
	s.Table(s.app, "t")
	s.write(1)
	restore = s.backUp()
	s.switchOver()
	s.write(2)
	return restore
}

// healed waits until the records show a primary in a later term and there are no alarms.
func (s *site) healed(after ha.Term) {
	s.Helper()
	s.AwaitStatus(s.admin, "a writable primary without alarms", func(status ha.ClusterStatus) bool {
		return status.Term > after && status.Primary != "" && status.Writable && len(status.Alarms()) == 0
	})
}
