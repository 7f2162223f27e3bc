// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// setByHand changes a parameter without going through the engine.
func (m *member) setByHand(t *testing.T, name, value string) {
	t.Helper()
	err := conf.Edit(t.Context(), filepath.Join(m.cfg.DataDir, "postgresql.conf"), func(f *conf.File) error { return f.Set(name, value) })
	if err := errors.Join(err, m.signal(syscall.SIGHUP)); err != nil {
		t.Fatal(err)
	}
}

// observeUntil returns the first observation for which ok returns true.
func (m *member) observeUntil(t *testing.T, what string, ok func(ha.Observation) bool) (o ha.Observation) {
	t.Helper()
	await(t, what, func() bool {
		var err error
		o, err = m.engine.Observe(t.Context())
		return err == nil && ok(o)
	})
	return o
}

// TestForeignSetIsReplaced verifies that the engine replaces the synchronous set '*', which
// gs_initdb writes, on an adopted primary.
func TestForeignSetIsReplaced(t *testing.T) {
	m, ctx := newMembers(t, 2)[0], t.Context()
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	m.setByHand(t, "synchronous_standby_names", "*")
	m.observeUntil(t, "the foreign set", func(o ha.Observation) bool { return o.Problem != "" })
	m.engine = m.newEngine()
	node, err := ha.Start(ctx, ha.Config{Cluster: "c1", Name: m.cfg.Member, Address: m.Upstream().Address, Engine: m.engine, Store: memory.New()})
	if err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "the replaced set", func(o ha.Observation) bool { return o.Writable && o.Problem == "" })
	if err := node.Close(ctx); err != nil {
		t.Error(err)
	}
}

// TestGapIsReportedUntilAStandbyHasItsCommits verifies that restoring the synchronous set does not
// by itself confirm commits that were acknowledged without it.
func TestGapIsReportedUntilAStandbyHasItsCommits(t *testing.T) {
	c, ctx := newMembers(t, 2), t.Context()
	m, set := c[0], ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Sync: set}); err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "the set", func(o ha.Observation) bool { return o.Sync.Equal(set) && !o.Unconfirmed })
	m.setByHand(t, "synchronous_commit", "local")
	m.observeUntil(t, "the gap", func(o ha.Observation) bool { return o.Unconfirmed })
	if err := errors.Join(m.Write(ctx, "alone"), m.engine.SetSync(ctx, set)); err != nil {
		t.Fatal(err)
	}
	if o := m.observeUntil(t, "the set", func(o ha.Observation) bool { return o.Sync.Equal(set) }); !o.Unconfirmed {
		t.Errorf("no standby has the commit: %+v", o)
	}
	if err := c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: m.Upstream()}); err != nil {
		t.Fatal(err)
	}
	o := m.observeUntil(t, "the end of the gap", func(o ha.Observation) bool { return !o.Unconfirmed })
	if w, _ := o.Warnings.Get(ha.AlarmSyncRestored); !strings.Contains(w.Text, "synchronous_commit is local") {
		t.Errorf("warnings: %v; want the text \"synchronous_commit is local\"", o.Warnings.List())
	}
}

// TestServerThatAdmitsNoSession replaces the server's socket with a listener that never responds,
// while the engine's existing session stays open.
func TestServerThatAdmitsNoSession(t *testing.T) {
	m := newMembers(t, 2)[0]
	if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "an answer", func(o ha.Observation) bool { return o.Answers && !o.Closed })
	socket := fmt.Sprintf("%s.run/.s.PGSQL.%d", m.cfg.DataDir, m.cfg.Port+1) // the engine logs in on the replication port
	if err := os.Rename(socket, socket+".away"); err != nil {
		t.Fatal(err)
	}
	mute, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer mute.Close()
	if err := os.Chmod(socket, 0o777); err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "a closed server", func(o ha.Observation) bool { return o.Answers && o.Closed })
	if err := errors.Join(mute.Close(), os.Rename(socket+".away", socket)); err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "an open server", func(o ha.Observation) bool { return o.Answers && !o.Closed })
}
