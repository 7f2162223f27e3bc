// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func testContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*limit)
	t.Cleanup(cancel)
	return ctx
}

func (m *member) start(ctx context.Context, t testing.TB) {
	t.Helper()
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
}

func (m *member) follow(ctx context.Context, t testing.TB, up *member) {
	t.Helper()
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up.Upstream()}))
	m.streams(ctx, t)
	eventually(ctx, t, func() bool { // the primary reports this a moment later
		o := up.observe(ctx, t)
		return o.Role != ha.RolePrimary || slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == m.cfg.Member && r.Streaming })
	})
}

func (m *member) streams(ctx context.Context, t testing.TB) {
	t.Helper()
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Streaming })
}

func (m *member) observe(ctx context.Context, t testing.TB) ha.Observation {
	t.Helper()
	o, err := m.engine.Observe(ctx)
	testkit.Must(t, err)
	return o
}

func eventually(ctx context.Context, t testing.TB, ok func() bool) {
	t.Helper()
	for began := time.Now(); !ok(); {
		select {
		case <-time.After(testkit.Backoff(began, 5*time.Millisecond)):
		case <-ctx.Done():
			t.Fatal("timed out waiting for the condition")
		}
	}
}

func (m *member) ask(ctx context.Context, t testing.TB, sql string) string {
	t.Helper()
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	var answer string
	testkit.Must(t, conn.QueryRow(ctx, sql).Scan(&answer))
	return answer
}

// newPrimary starts one server that accepts writes.
func newPrimary(t testing.TB) (context.Context, *member) {
	t.Helper()
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.start(ctx, t)
	return ctx, m
}

// newPair starts a primary and a standby that streams from it.
func newPair(t testing.TB) (ctx context.Context, primary, standby *member) {
	t.Helper()
	needPostgres(t)
	ctx = testContext(t)
	base := tempDir(t)
	primary, standby = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	return ctx, primary, standby
}

func TestManagerThatRestartsTakesOver(t *testing.T) {
	ctx, m := newPrimary(t)
	pid, err := m.pid()
	testkit.Must(t, err)
	testkit.Must(t, m.engine.Close())
	m.replaceEngine()
	if o := m.observe(ctx, t); !o.Writable {
		t.Errorf("after the manager's restart: %+v", o)
	}
	m.start(ctx, t)
	if now, err := m.pid(); err != nil || now != pid {
		t.Errorf("pid %d, then %d, %v", pid, now, err)
	}
}

// TestSecretsStaySecret searches for the password everywhere that other users could see it.
func TestSecretsStaySecret(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	first := newMember(t, base, "m1")
	testkit.Must(t, first.engine.Init(ctx))
	first.start(ctx, t)
	second := newMember(t, base, "m2")
	testkit.Must(t, second.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: first.Upstream()}))
	second.streams(ctx, t)
	secret := string(testPassword)
	for _, m := range []*member{first, second} {
		pids, err := m.processes()
		testkit.Must(t, err)
		for _, pid := range pids {
			for _, file := range []string{"cmdline", "environ"} {
				if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)); err == nil && strings.Contains(string(text), secret) {
					t.Errorf("password in /proc/%d/%s", pid, file)
				}
			}
		}
		for _, file := range []string{m.engine.LogFile(), filepath.Join(m.cfg.DataDir, "gausskit.conf"), filepath.Join(m.cfg.DataDir, "pg_hba.conf")} {
			text, err := os.ReadFile(file)
			testkit.Must(t, err)
			if strings.Contains(string(text), secret) {
				t.Errorf("password in %s", file)
			}
		}
		info, err := os.Stat(filepath.Join(m.cfg.DataDir+".run", "pass"))
		testkit.Must(t, err)
		if info.Mode().Perm() != 0o600 {
			t.Errorf("password file has mode %v", info.Mode())
		}
	}
	for _, text := range []string{fmt.Sprint(first.cfg), fmt.Sprintf("%+v %#v", first.cfg, first.cfg), first.engine.ConnString("postgres")} {
		if strings.Contains(text, secret) || strings.Contains(text, strconv.Quote(secret)) {
			t.Error("password is printed: " + text)
		}
	}
	conn, err := pgx.Connect(ctx, second.engine.ConnString("postgres"))
	testkit.Must(t, err)
	defer conn.Close(ctx)
	var conninfo string
	testkit.Must(t, conn.QueryRow(ctx, "SELECT conninfo FROM pg_stat_wal_receiver").Scan(&conninfo))
	if strings.Contains(conninfo, secret) {
		t.Errorf("password in the receiver's connection string: %s", conninfo)
	}
}

func TestServerExitReportsTheCause(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["shared_buffers"] = "1"
	m.replaceEngine()
	err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})
	var failure *postgres.CommandError
	if !errors.As(err, &failure) || failure.Command != "postgres" || failure.ExitCode != 1 || !strings.Contains(failure.Line, "shared_buffers") {
		t.Errorf("start with a bad setting: %v", err)
	}
	if ha.Uncertain(err) {
		t.Error("the end of the server is certain")
	}
	if o := m.observe(ctx, t); o.Running {
		t.Errorf("observed: %+v; want no running server", o)
	}
}
