// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// backUp copies etcd's data and returns a function that restores the copy.
func (s *site) backUp() (restore func()) {
	s.Helper()
	data := filepath.Join(s.dir, "e0")
	replace := func(from, to string) {
		s.Helper()
		s.store.Stop()
		must(s, os.RemoveAll(to))
		if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
			s.Fatalf("cp: %v: %s", err, out)
		}
		must(s, s.store.Restart(s.ctx))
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
		"quorum": "durability: {k: 1, quorum: true}",
		"lease":  "durability: {k: 1}, ttl: 5s, heartbeat: 1s, storeLimit: 1s",
	} {
		t.Run(mode, func(t *testing.T) {
			s := newSite(t, settings)
			first := s.primary("", 2)
			restore := s.backUpAndMoveOn()
			restore()
			s.write(3)
			s.healed(1)
			must(t, syscall.Kill(s.serverPID(s.primary("", 2)), syscall.SIGKILL))
			s.write(4)

			// Stop all members, restore the store, and start the primary named in the old records
			// first.
			for name := range s.members {
				s.end(name, syscall.SIGTERM)
			}
			restore()
			s.start(first)
			s.eventually("a member that waits for the others", func() bool {
				status, err := s.admin.Status(s.ctx)
				return err == nil && strings.Contains(strings.Join(status.Alarms(), "\n"), "older records than the databases")
			})
			for name := range s.members {
				if name != first {
					s.start(name)
				}
			}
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
	s := newSite(t, "durability: {k: 1, quorum: true}")
	s.primary("", 2)
	restore := s.backUpAndMoveOn()
	client, err := s.store.Client(nil)
	must(t, err)
	defer client.Close()
	put := func() int64 {
		done, err := client.Put(s.ctx, "somebody else's", "")
		must(t, err)
		return done.Header.Revision
	}
	signal := func(how syscall.Signal) {
		for _, p := range s.members {
			must(t, p.cmd.Process.Signal(how))
		}
	}
	func() {
		signal(syscall.SIGSTOP)
		defer signal(syscall.SIGCONT)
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
	s.eventually("the table", func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS t (row int PRIMARY KEY)")
		return err == nil
	})
	s.write(1)
	restore = s.backUp()
	before := s.primary("", 2)
	s.eventually("a switchover", func() bool {
		_, err := s.admin.Switchover(s.ctx, "")
		return err == nil
	})
	s.primary(before, 2)
	s.write(2)
	return restore
}

func (s *site) hasRows(want int) {
	s.Helper()
	conn, err := s.connect()
	must(s, err)
	defer conn.Close(s.ctx)
	var rows int
	must(s, conn.QueryRow(s.ctx, "SELECT count(*) FROM t").Scan(&rows))
	if rows != want {
		s.Errorf("%d rows, want %d", rows, want)
	}
}

// healed waits until the records show a primary in a later term and there are no alarms.
func (s *site) healed(after ha.Term) {
	s.Helper()
	s.eventually("records that are right again", func() bool {
		status, err := s.admin.Status(s.ctx)
		return err == nil && status.Term > after && status.Primary != "" && status.Writable && len(status.Alarms()) == 0
	})
}
