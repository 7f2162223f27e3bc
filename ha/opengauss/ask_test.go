// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// ask calls AskPeer with a timeout.
func ask(t testing.TB, e *opengauss.Engine, up ha.Upstream, within time.Duration) error {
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

// sessions counts the sessions of an application on a server.
func (m *member) sessions(t testing.TB, application string) int {
	t.Helper()
	conn, err := m.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	n := 0
	if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE application_name = $1", application).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

// exec runs a statement on a server.
func (m *member) exec(t testing.TB, sql string) {
	t.Helper()
	conn, err := m.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatal(err)
	}
}

// TestAskPeer verifies that AskPeer succeeds only for a primary that responds.
func TestAskPeer(t *testing.T) {
	c := newMembers(t, 2)
	m, s := c[0], c[1]
	ctx := t.Context()
	if err := ask(t, s.engine, m.Upstream(), limit); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a server that does not run: %v", err)
	}
	c.pair(t)
	for range 3 {
		if err := ask(t, s.engine, m.Upstream(), limit); err != nil {
			t.Fatal(err)
		}
	}
	if n := m.sessions(t, "gausskit:ask"); n != 1 {
		t.Errorf("%d sessions of one asker", n)
	}
	if err := ask(t, m.engine, s.Upstream(), limit); err == nil || !strings.Contains(err.Error(), "the server is Standby") {
		t.Errorf("a standby: %v; want an error with \"the server is Standby\"", err)
	}

	if err := m.Freeze(); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := ask(t, s.engine, m.Upstream(), 200*time.Millisecond); err == nil {
			t.Error("a frozen server has answered")
		}
	}
	if err := m.Thaw(); err != nil {
		t.Fatal(err)
	}
	if err := ask(t, s.engine, m.Upstream(), limit); err != nil {
		t.Error(err)
	}
	await(t, "one session", func() bool { return m.sessions(t, "gausskit:ask") == 1 })

	// A restart of the server breaks the session. The next query opens a new one.
	if err := errors.Join(m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})); err != nil {
		t.Fatal(err)
	}
	if err := ask(t, s.engine, m.Upstream(), limit); err != nil {
		t.Error(err)
	}
}

// TestAskPeerThatRefuses verifies that a rejection by the authentication rules and a request for a
// password both count as responses. A rejected password must not be sent again, because that would
// lock the account.
func TestAskPeerThatRefuses(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	c[0].exec(t, "CREATE USER keeper SYSADMIN PASSWORD 'Keeper_12'")
	for _, password := range []opengauss.Secret{"", "Not_this_1"} {
		cfg := c[1].cfg
		cfg.User, cfg.Password = "keeper", password
		e, err := opengauss.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		for range 12 { // ten failures would lock the account
			if err := ask(t, e, c[0].Upstream(), limit); err != nil {
				t.Errorf("password %q: %v; want no error", string(password), err)
			}
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
	cfg, err := gausspgx.ParseConfig(c[0].engine.ConnString("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	cfg.User, cfg.Password = "keeper", "Keeper_12"
	conn, err := pgx.ConnectConfig(t.Context(), cfg)
	if err != nil {
		t.Fatalf("the account: %v", err)
	}
	defer conn.Close(t.Context())
	if err := conf.EditHBA(t.Context(), c[0].path("pg_hba.conf"), func(h *conf.HBA) error {
		return h.Set(conf.HBARule{Type: "host", Databases: conf.Words("postgres"), Users: conf.Words("all"), Method: "reject",
			Address: conf.HBAToken{Text: "127.0.0.1/32"}})
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := c[0].engine.Tool().Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := ask(t, c[1].engine, c[0].Upstream(), limit); err != nil {
		t.Error(err)
	}
}

// TestAskPeerThatNeverResponds verifies that a server that accepts connections but never responds
// ties up only one connection at a time, and only until the timeout.
func TestAskPeerThatNeverResponds(t *testing.T) {
	m := newMembers(t, 1)[0]
	mute := testkit.NewMute(t)
	up := ha.Upstream{Member: "m-9", Address: mute.Address}
	for range 5 {
		if err := ask(t, m.engine, up, 100*time.Millisecond); err == nil {
			t.Error("a mute server has answered")
		}
		await(t, "no connection", func() bool { return mute.Open.Load() == 0 })
	}
	if n := mute.Most.Load(); n != 1 {
		t.Errorf("%d connections at a time; want 1", n)
	}
}
