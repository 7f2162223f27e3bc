// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// awaitSuccessors waits until the primary can run in fail-safe mode.
func (s *site) awaitSuccessors() {
	s.Helper()
	s.AwaitStatus(s.admin, "a primary that has named its successors", func(status ha.ClusterStatus) bool {
		return status.Writable && status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3
	})
}

// TestFailSafeWritesWithoutTheStore verifies that in fail-safe mode writes continue beyond the lease
// TTL while etcd is unreachable. If a member also stops responding, writes must stop before that
// member's last pledge expires. Writes resume when etcd returns.
func TestFailSafeWritesWithoutTheStore(t *testing.T) {
	longtest.Timed(t)
	const ttl = 10 * time.Second
	s := newSite(t, "ttl: 10s, heartbeat: 2s, storeLimit: 2s, failSafe: true")
	s.awaitSuccessors()
	primary := s.primary(nil, 2)
	s.Table(s.app, "t")
	conn := s.connect()
	pid, row := s.ServerPID(primary), 0
	write := func() error {
		row++
		ctx, cancel := context.WithTimeout(s.Context(), 5*time.Second)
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

	silent := s.Others(primary)[0]
	s.Signal(syscall.SIGSTOP, silent)
	stopped, last := time.Now(), time.Now()
	for ; write() == nil; <-time.After(20 * time.Millisecond) {
		if last = time.Now(); last.Sub(stopped) > ttl {
			t.Errorf("%s writes %v after %s fell silent", primary, last.Sub(stopped), silent)
			break
		}
	}
	t.Logf("writes ended %v after a member fell silent", last.Sub(stopped))

	s.Signal(syscall.SIGCONT, silent)
	s.Must(s.store.Restart(s.Context()))
	s.write(row + 1)
	if now := s.primary(nil, 2); now == primary && s.ServerPID(now) == pid {
		t.Error("the server of the primary was never stopped")
	}
}

// TestFailSafeDuringARotation verifies that the members grant pledges while only the primary has a new
// replication password, and after the role has changed.
func TestFailSafeDuringARotation(t *testing.T) {
	const ttl = 10 * time.Second
	s := newSite(t, "ttl: 10s, heartbeat: 1s, storeLimit: 2s, failSafe: true")
	primary := s.primary(nil, 2)
	outlast := func(when string) {
		s.awaitSuccessors()
		conn := s.connect()
		s.store.Stop()
		for began := time.Now(); time.Since(began) < 2*ttl; <-time.After(50 * time.Millisecond) {
			if _, err := conn.Exec(s.Context(), "CREATE TABLE t (); DROP TABLE t"); err != nil {
				t.Fatalf("%s the rotation, writes end %v after etcd: %v", when, time.Since(began), err)
			}
		}
		s.Must(s.store.Restart(s.Context()))
	}
	s.WriteFile(s.Path("password"), "another", 0o600)
	s.reload(primary)
	outlast("during")
	s.Signal(syscall.SIGHUP, s.Hosts...)
	s.Until("the new password", func() bool {
		conn, err := pgx.Connect(s.Context(), "postgres://gausskit:another@"+primary.Address()+"/postgres")
		return err == nil && conn.Close(s.Context()) == nil
	})
	outlast("after")
}
