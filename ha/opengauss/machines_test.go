// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// hosts returns addresses that simulate one machine per member, because openGauss treats only
// 127.0.0.1 as local. A rewind by the real gs_ctl still connects from that address; package hostlab
// tests a rewind between real hosts.
func hosts() []string { return []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"} }

// newMachines creates members without data, each with its own address.
func newMachines(t testing.TB, change func(*opengauss.Config)) cluster {
	t.Helper()
	shared.prepare(t)
	base := testDir(t)
	var all []opengauss.Peer
	for i, host := range hosts() {
		all = append(all, opengauss.Peer{Member: ha.MemberID(strconv.Itoa(i+1) + "-host"), Host: host, Port: freePort(t)})
	}
	var c cluster
	for i, p := range all {
		cfg := config(p.Member, filepath.Join(base, string(p.Member)), p.Port, slices.Delete(slices.Clone(all), i, i+1))
		cfg.Host = p.Host
		if change != nil {
			change(&cfg)
		}
		c = append(c, newMember(t, cfg))
	}
	return c
}

// TestMembersWithSeparateAddresses creates, copies, queries, promotes and rewinds members that have
// separate addresses. The last member then follows a standby.
func TestMembersWithSeparateAddresses(t *testing.T) {
	c := newMachines(t, nil)
	ctx := t.Context()
	first, second, third := c[0].engine, c[1].engine, c[2].engine
	if err := errors.Join(first.Init(ctx), shared.fill(ctx, first)); err != nil {
		t.Fatal(err)
	}
	follow := func(e *opengauss.Engine, up *member) {
		t.Helper()
		if err := e.Rejoin(ctx, ha.RejoinSpec{Upstream: up.Upstream()}); err != nil {
			t.Fatal(err)
		}
		await(t, "streaming", func() bool {
			o, err := e.Observe(ctx)
			return err == nil && o.Streaming
		})
	}
	follow(second, c[0])
	follow(third, c[1])
	if o, err := third.Tool().Query(ctx); err != nil || o.HA.Role != ha.RoleCascade {
		t.Errorf("behind a standby: %+v, %v; want o.HA.Role = RoleCascade and no error", o, err)
	}
	if err := second.AskPeer(ctx, c[0].Upstream()); err != nil {
		t.Errorf("ask: %v; want no error", err)
	}

	// Diverged WAL is rewound without a full copy.
	if err := errors.Join(third.Stop(ctx, ha.StopFast), second.Stop(ctx, ha.StopFast), c[0].Write(ctx, "lost"), c[0].Kill(),
		second.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}), c[1].Write(ctx, "kept")); err != nil {
		t.Fatal(err)
	}
	if err := first.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream(), NoCopy: true}); err != nil {
		t.Fatal(err)
	}
	await(t, "the new primary's row", func() bool {
		kept, err := c[0].Has(ctx, "kept")
		return err == nil && kept
	})
	if lost, err := c[0].Has(ctx, "lost"); err != nil || lost {
		t.Errorf("a row of the old primary alone: %v, %v", lost, err)
	}
}

// TestCopiesAreConfigured verifies that a member created by a copy inherits its upstream's
// configuration, except for member-specific settings.
func TestCopiesAreConfigured(t *testing.T) {
	c := newMembers(t, 2)
	ctx := t.Context()
	path := func(m *member) string { return filepath.Join(m.cfg.DataDir, "postgresql.conf") }
	err := conf.Edit(ctx, path(c[0]), func(f *conf.File) error {
		return errors.Join(f.Set("work_mem", "12MB"), f.Set("log_line_prefix", "it's %m "), f.Set("log_directory", "logs"), f.Set("available_zone", "z1"))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c[1].Wipe(), c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()})); err != nil {
		t.Fatal(err)
	}
	f, err := conf.Open(path(c[1]))
	if err != nil {
		t.Fatal(err)
	}
	ask := func(m *member, name string) string {
		value, err := inForce(ctx, m, name)
		if err != nil {
			t.Error(err)
		}
		return value
	}
	for _, name := range []string{"work_mem", "log_line_prefix", "log_directory", "max_connections", "session_timeout"} {
		if a, b := ask(c[0], name), ask(c[1], name); a != b {
			t.Errorf("%s is %q at the upstream and %q at the copy", name, a, b)
		}
	}
	for name, want := range map[string]string{"pgxc_node_name": ask(c[0], "pgxc_node_name"), "application_name": "m-2", "port": strconv.Itoa(c[1].cfg.Port)} {
		if s, ok := f.Get(name); !ok || s.Value != want {
			t.Errorf("%s: %+v, want %s", name, s, want)
		}
	}
	if s, ok := f.Get("available_zone"); ok {
		t.Errorf("the upstream's own: %+v", s)
	}
}

func inForce(ctx context.Context, m *member, name string) (value string, err error) {
	conn, err := m.connect(ctx)
	if err != nil {
		return "", err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return value, conn.QueryRow(ctx, "SELECT setting FROM pg_settings WHERE name = $1", name).Scan(&value)
}

// TestInitialUserDiffersFromOSUser covers a database whose initial user differs from the operating
// system user, as created by earlier versions. The engine must run it with that user's password.
func TestInitialUserDiffersFromOSUser(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	info, err := os.Stat(m.cfg.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(m.Wipe(), os.Mkdir(m.cfg.DataDir, 0o700)); err != nil {
		t.Fatal(err)
	}
	if owner := ownerOf(info); os.Getuid() == 0 {
		if err := os.Chown(m.cfg.DataDir, owner.UID, owner.GID); err != nil {
			t.Fatal(err)
		}
	}
	m.cfg.User = "dba"
	m.engine = m.newEngine()
	if err := m.engine.Tool().Init(ctx, opengauss.InitOptions{Node: "n1", User: "dba", Password: "Gauss_123", Options: m.cfg.InitOptions}); err != nil {
		t.Fatal(err)
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if o, err := m.engine.Observe(ctx); err != nil || !o.Writable {
		t.Errorf("Observe = %+v, %v; want a writable server", o, err)
	}
	if err := m.engine.AskPeer(ctx, m.Upstream()); err != nil {
		t.Errorf("ask: %v; want no error", err)
	}
}
