// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const sessionsOf = "SELECT count(*)::text FROM pg_stat_activity WHERE application_name = '%s'"

// asks sends one query with a timeout.
func asks(t testing.TB, e *postgres.Engine, up ha.Upstream, within time.Duration) error {
	t.Helper()
	longtest.Timed(t)
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	began := time.Now()
	err := e.AskPeer(ctx, up)
	if took := time.Since(began); took > within+2*time.Second {
		t.Fatalf("the question took %v", took)
	}
	return err
}

// TestAskPeer verifies that a server counts as running only if it responds.
func TestAskPeer(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, s := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	if err := asks(t, s.engine, m.Upstream(), limit); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a server that does not run: %v", err)
	}
	m.start(ctx, t)
	s.follow(ctx, t, m)
	for range 3 {
		testkit.Must(t, asks(t, s.engine, m.Upstream(), limit))
	}
	if got := m.ask(ctx, t, fmt.Sprintf(sessionsOf, "gausskit:ask")); got != "1" {
		t.Errorf("%s sessions of one asker", got)
	}
	if err := asks(t, m.engine, s.Upstream(), limit); err == nil || !strings.Contains(err.Error(), "standby") {
		t.Errorf("a standby: %v; want an error with \"standby\"", err)
	}

	testkit.Must(t, m.Freeze())
	for range 3 {
		if err := asks(t, s.engine, m.Upstream(), 200*time.Millisecond); err == nil {
			t.Error("a frozen server has answered")
		}
	}
	testkit.Must(t, m.Thaw())
	testkit.Must(t, asks(t, s.engine, m.Upstream(), limit))
	eventually(ctx, t, func() bool { return m.ask(ctx, t, fmt.Sprintf(sessionsOf, "gausskit:ask")) == "1" })

	// A restart breaks the session, and the next query opens another.
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	m.start(ctx, t)
	testkit.Must(t, asks(t, s.engine, m.Upstream(), limit))

	// A rejection by pg_hba.conf counts as a response.
	m.ask(ctx, t, "SELECT pg_terminate_backend(pid)::text FROM pg_stat_activity WHERE application_name = 'gausskit:ask'")
	hba := filepath.Join(m.cfg.DataDir, "pg_hba.conf")
	text, err := os.ReadFile(hba)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(hba, []byte("local all all peer map=gausskit\nhost all all 0.0.0.0/0 reject\n"), 0o600))
	m.ask(ctx, t, "SELECT pg_reload_conf()::text")
	eventually(ctx, t, func() bool { return asks(t, s.engine, m.Upstream(), limit) == nil })
	testkit.Must(t, os.WriteFile(hba, text, 0o600))
	m.ask(ctx, t, "SELECT pg_reload_conf()::text")
}

// TestAskPeerThatDoesNotRespond verifies that a query to a server that accepts connections but
// never responds returns within its timeout, and that only one connection is open at a time.
func TestAskPeerThatDoesNotRespond(t *testing.T) {
	needPostgres(t)
	m := newCopy(t, tempDir(t), "m1")
	mute := testkit.NewMute(t)
	up := ha.Upstream{Member: "m9", Address: mute.Address}
	for range 5 {
		if err := asks(t, m.engine, up, 100*time.Millisecond); err == nil {
			t.Error("a mute server has answered")
		}
		eventually(testContext(t), t, func() bool { return mute.Open.Load() == 0 })
	}
	if n := mute.Most.Load(); n != 1 {
		t.Errorf("%d connections at a time; want 1", n)
	}
}

// TestAskRefusal verifies that a server counts as refusing only if it rejects its standbys. A
// server that admits them does not count, nor does one that is hung, starting, stopping or down. If
// the cause is in replicated data, such as the role's password, it is reported as shared by all
// members.
func TestAskRefusal(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, s := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	refused := func(within time.Duration) (shared bool, err error) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		return s.engine.AskRefusal(ctx, m.Upstream())
	}
	not := func(what string) {
		t.Helper()
		if _, err := refused(500 * time.Millisecond); err == nil {
			t.Errorf("%s: counts as a refusal; want an error", what)
		}
	}
	not("a server that does not run")
	m.start(ctx, t)
	s.follow(ctx, t, m)
	not("a server that lets its standbys in")

	hba := filepath.Join(m.cfg.DataDir, "pg_hba.conf")
	text, err := os.ReadFile(hba)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(hba, []byte("local all all peer map=gausskit\nhost all all 0.0.0.0/0 scram-sha-256\n"), 0o600))
	m.ask(ctx, t, "SELECT pg_reload_conf()::text")
	eventually(ctx, t, func() bool {
		shared, err := refused(limit)
		return err == nil && !shared
	})
	testkit.Must(t, m.Freeze())
	not("a server that stands still")
	testkit.Must(t, m.Thaw())
	testkit.Must(t, os.WriteFile(hba, text, 0o600))
	m.ask(ctx, t, "SELECT pg_reload_conf()::text")
	eventually(ctx, t, func() bool {
		_, err := refused(limit)
		return err != nil
	})

	for change, back := range map[string]string{
		"VALID UNTIL '2001-01-01'": "VALID UNTIL 'infinity'",
		"PASSWORD 'another'":       "",
		"NOLOGIN":                  "LOGIN",
		"NOREPLICATION":            "REPLICATION",
	} {
		stored := m.ask(ctx, t, "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'")
		m.exec(ctx, t, "ALTER ROLE gausskit "+change)
		eventually(ctx, t, func() bool { // the change reaches the standby a moment later
			shared, err := refused(limit)
			if err != nil {
				t.Fatalf("AskRefusal after ALTER ROLE %s: %v", change, err)
			}
			return shared
		})
		if back == "" {
			back = "PASSWORD '" + stored + "'"
		}
		m.exec(ctx, t, "ALTER ROLE gausskit "+back)
		not(back)
	}
}
