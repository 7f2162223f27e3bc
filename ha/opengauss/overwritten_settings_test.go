// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestConfigurationSync covers a primary that was started without the manager and overwrites the
// configuration files of its standbys. The standbys must keep their own synchronous_standby_names,
// replication channels and ports. Their upstream settings must be restored.
func TestConfigurationSync(t *testing.T) {
	c := newMembers(t, 3)
	ctx := t.Context()
	edit := func(m *member, change func(f *conf.File) error) {
		t.Helper()
		if err := conf.Edit(ctx, filepath.Join(m.cfg.DataDir, "postgresql.conf"), change); err != nil {
			t.Fatal(err)
		}
	}
	// Let the engine write the configuration, and then change only the sync strategy, which the
	// server reads at startup.
	if err := errors.Join(c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[0].engine.Stop(ctx, ha.StopFast)); err != nil {
		t.Fatal(err)
	}
	edit(c[0], func(f *conf.File) error { return f.Set("sync_config_strategy", "all_node") })
	if _, err := c[0].engine.Tool().Start(ctx, ha.RolePrimary, limit); err != nil {
		t.Fatal(err)
	}
	up := c[0].Upstream()
	up.Patience = 3 * time.Second
	for _, m := range c[1:] {
		// Simulate manual edits with unusual letter case and without "=".
		path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
		text := files(t, []*member{m})[0] + "Synchronous_Standby_Names '*'\nREPLCONNINFO1 = ''\nPort 1\n"
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}); err != nil {
			t.Fatal(err)
		}
	}
	before := files(t, c[1:])
	edit(c[0], func(f *conf.File) error { return f.Set("checkpoint_timeout", "11min") })
	if err := c[0].engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2", "m-3"}}); err != nil {
		t.Fatal(err)
	}
	await(t, "the primary's file at both standbys", func() bool {
		for _, text := range files(t, c[1:]) {
			if !strings.Contains(text, "checkpoint_timeout = 11min") {
				return false
			}
		}
		return true
	})
	for i, m := range c[1:] {
		await(t, "the time-out", func() bool {
			_, err := m.engine.Observe(ctx)
			return err == nil && durationSetting(t, m, "wal_receiver_timeout") == up.Patience
		})
		if got := setting(t, m, "synchronous_standby_names"); !strings.Contains(got, "gausskit") {
			t.Errorf("%s: the guard is %q; want the text \"gausskit\"", m.cfg.Member, got)
		}
		now := conf.Parse("now", files(t, c[1:])[i])
		for line := range conf.Parse("before", before[i]).Settings() {
			was, _ := conf.Parse("before", before[i]).Get(line.Name)
			if got, ok := now.Get(was.Name); (!ok || got.Value != was.Value) && was.Name != "checkpoint_timeout" {
				t.Errorf("%s: %s was %q and is %q", m.cfg.Member, was.Name, was.Value, got.Value)
			}
		}
	}
	// The cluster must still work: fail over, and let the other standby follow.
	if err := errors.Join(c[0].Kill(), c[1].engine.Detach(ctx), c[2].engine.Follow(ctx, c[1].Upstream()),
		c[1].engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m-3"}}}),
		c[1].Write(ctx, "after")); err != nil {
		t.Fatal(err)
	}
}

// files returns the postgresql.conf of each member.
func files(t *testing.T, members []*member) []string {
	t.Helper()
	var all []string
	for _, m := range members {
		text, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "postgresql.conf"))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, string(text))
	}
	return all
}

// setting queries the value of a parameter from a server.
func setting(t *testing.T, m *member, name string) (value string) {
	t.Helper()
	conn, err := m.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.WithoutCancel(t.Context()))
	if err := conn.QueryRow(t.Context(), "SHOW "+name).Scan(&value); err != nil {
		t.Fatal(err)
	}
	return value
}

func durationSetting(t *testing.T, m *member, name string) time.Duration {
	t.Helper()
	p, ok := conf.ParamByName(name)
	if !ok {
		t.Fatalf("no parameter %s", name)
	}
	v, err := p.Parse(setting(t, m, name))
	if err != nil {
		t.Fatal(err)
	}
	return v.Duration()
}
