// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// TestStartWithAnUnreachableStore verifies that in fail-safe mode writes continue beyond the lease
// TTL while etcd is unreachable. If a member also stops responding, writes must stop before that
// member's last pledge expires. Writes resume when etcd returns.
func TestStartWithAnUnreachableStore(t *testing.T) {
	const ttl = 10 * time.Second
	s := newSite(t, "ttl: 10s, heartbeat: 2s, storeLimit: 2s, failSafe: true")
	s.eventually("a primary that has named its successors", func() bool {
		status, err := s.admin.Status(s.ctx)
		return err == nil && status.Writable && status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3
	})
	primary := s.primary("", 2)
	var conn *pgx.Conn
	s.eventually("the table", func() bool {
		var err error
		if conn, err = s.connect(); err != nil {
			return false
		}
		_, err = conn.Exec(s.ctx, "CREATE TABLE t (row int PRIMARY KEY)")
		return err == nil
	})
	defer conn.Close(s.ctx)
	pid, row := s.serverPID(primary), 0
	write := func() error {
		row++
		ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
		defer cancel()
		_, err := conn.Exec(ctx, "INSERT INTO t VALUES ($1)", row)
		return err
	}

	s.store.Stop()
	for began := time.Now(); time.Since(began) < 3*ttl; <-time.After(50 * time.Millisecond) {
		if err := write(); err != nil {
			t.Fatalf("writes end %v after etcd: %v", time.Since(began), err)
		}
	}
	t.Logf("%d rows were written in the %v without etcd", row, 3*ttl)

	var silent ha.MemberID
	for name := range s.members {
		if name != primary {
			silent = name
		}
	}
	must(t, s.members[silent].cmd.Process.Signal(syscall.SIGSTOP))
	stopped, last := time.Now(), time.Now()
	for ; write() == nil; <-time.After(20 * time.Millisecond) {
		if last = time.Now(); last.Sub(stopped) > ttl {
			t.Errorf("%s writes %v after %s fell silent", primary, last.Sub(stopped), silent)
			break
		}
	}
	t.Logf("writes ended %v after a member fell silent", last.Sub(stopped))

	must(t, s.members[silent].cmd.Process.Signal(syscall.SIGCONT))
	must(t, s.store.Restart(s.ctx))
	s.write(row + 1)
	if now := s.primary("", 2); now == primary && s.serverPID(now) == pid {
		t.Error("the server of the primary was never stopped")
	}
}

// TestFailSafeDuringARotation verifies that the members grant pledges while only the primary has a new
// replication password, and after the role has changed.
func TestFailSafeDuringARotation(t *testing.T) {
	const ttl = 6 * time.Second
	s := newSite(t, "ttl: 6s, heartbeat: 1s, storeLimit: 1s, failSafe: true")
	primary := s.primary("", 2)
	outlast := func(when string) {
		s.eventually("a primary that has named its successors", func() bool {
			status, err := s.admin.Status(s.ctx)
			return err == nil && status.Writable && status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3
		})
		conn, err := s.connect()
		must(t, err)
		defer conn.Close(s.ctx)
		s.store.Stop()
		for began := time.Now(); time.Since(began) < 2*ttl; <-time.After(50 * time.Millisecond) {
			if _, err := conn.Exec(s.ctx, "CREATE TABLE t (); DROP TABLE t"); err != nil {
				t.Fatalf("%s the rotation, writes end %v after etcd: %v", when, time.Since(began), err)
			}
		}
		must(t, s.store.Restart(s.ctx))
	}
	must(t, os.WriteFile(filepath.Join(s.dir, "password"), []byte("another"), 0o600))
	s.reload(t, primary)
	outlast("during")
	for _, p := range s.members {
		must(t, p.cmd.Process.Signal(syscall.SIGHUP))
	}
	s.eventually("the new password", func() bool {
		conn, err := pgx.Connect(s.ctx, "postgres://gausskit:another@"+s.members[primary].address+"/postgres")
		return err == nil && conn.Close(s.ctx) == nil
	})
	outlast("after")
}
