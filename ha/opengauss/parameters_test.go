// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestSetParameters verifies that reloadable parameters are applied and that the engine reports
// those that need a restart. A value that would prevent the server from starting must be rejected
// without changing anything.
func TestSetParameters(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	with := func(others map[string]string) map[string]string {
		all := map[string]string{}
		maps.Copy(all, m.cfg.Parameters)
		maps.Copy(all, others)
		return all
	}
	value := func(name string) string {
		t.Helper()
		f, err := conf.Open(m.path("postgresql.conf"))
		if err != nil {
			t.Fatal(err)
		}
		s, _ := f.Get(name)
		return s.Value
	}
	waiting, err := m.engine.SetParameters(ctx, with(map[string]string{"wal_sender_timeout": "7s"}))
	if err != nil || len(waiting) != 0 || value("wal_sender_timeout") != "7s" {
		t.Errorf("a setting that a reload takes: %q waits, %v; the file has %q", waiting, err, value("wal_sender_timeout"))
	}
	waiting, err = m.engine.SetParameters(ctx, with(map[string]string{"max_replication_slots": "17"}))
	if err != nil || !slices.Equal(waiting, []string{"max_replication_slots"}) || value("wal_sender_timeout") != "" {
		t.Errorf("a setting that takes a restart: %q waits, %v; the one that was left out is %q", waiting, err, value("wal_sender_timeout"))
	}
	if o, err := m.engine.Observe(ctx); err != nil || !o.PendingRestart {
		t.Errorf("Observe = %+v, %v; want PendingRestart", o, err)
	}
	before, err := os.ReadFile(m.path("postgresql.conf"))
	if err != nil {
		t.Fatal(err)
	}
	for want, bad := range map[string]map[string]string{
		"not a parameter of any known release": {"no_such_parameter": "1"},
		"port is managed":                      {"port": "1"},
		"want an integer without a":            {"max_replication_slots": "many"},
	} {
		if _, err := m.engine.SetParameters(ctx, with(bad)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", bad, err, want)
		}
	}
	after, err := os.ReadFile(m.path("postgresql.conf"))
	if err != nil || string(after) != string(before) {
		t.Errorf("a change that was refused changed the file: %v\n%s", err, after)
	}
	if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	waiting, err = m.engine.SetParameters(ctx, with(map[string]string{"max_replication_slots": "18"}))
	if err != nil || waiting != nil {
		t.Errorf("down: %q, %v; want no parameter that waits for a restart", waiting, err)
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if o, err := m.engine.Observe(ctx); err != nil || o.PendingRestart || value("max_replication_slots") != "18" {
		t.Errorf("after the start: %+v, %v, the file has %q", o, err, value("max_replication_slots"))
	}
}

// TestLocksOfAStandbyFollowThePrimary covers a standby whose max_locks_per_transaction is lowered
// below the primary's. The standby would not start with that value, so it must not report a pending
// restart until the primary has been restarted.
func TestLocksOfAStandbyFollowThePrimary(t *testing.T) {
	ms := newMembers(t, 2)
	ctx := t.Context()
	if err := ms[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := ms[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: ms[0].Upstream()}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		locks string
		kept  bool // the standby keeps its current value
	}{{"300", false}, {"200", true}} {
		for i, m := range ms {
			waiting, err := m.engine.SetParameters(ctx, map[string]string{"max_locks_per_transaction": c.locks})
			if err != nil || !slices.Equal(waiting, []string{"max_locks_per_transaction"}) {
				t.Errorf("%s: %q waits, %v; want only max_locks_per_transaction", m.cfg.Member, waiting, err)
			}
			o, err := m.engine.Observe(ctx)
			kept := c.kept && i == 1
			if err != nil || o.Capacity.Locks != 256 || strconv.Itoa(o.Configured.Locks) != c.locks || o.KeepsRoom != kept || o.PendingRestart == kept {
				t.Errorf("%s with %s: %+v, %v; want 256 locks in effect, %s configured, and KeepsRoom %t", m.cfg.Member, c.locks, o, err, c.locks, kept)
			}
		}
	}
}
