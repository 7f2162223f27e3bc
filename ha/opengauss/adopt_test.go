// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestReceiverTimeoutAllowsHeartbeats verifies that the receiver timeout is not lowered below
// the heartbeat interval, which would disconnect the standby every few seconds.
func TestReceiverTimeoutAllowsHeartbeats(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	m, up := c[1], c[0].Upstream()
	up.Patience = time.Second
	start := ha.StartSpec{Mode: ha.StartStandby, Upstream: up}
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), m.engine.Start(ctx, start))
	m.editConf(t, "replconninfo1", fmt.Sprintf("localhost=127.0.0.1 localport=%d localheartbeatport=%d remotehost=127.0.0.1 remoteport=%d remoteheartbeatport=%d",
		m.cfg.Port+1, m.cfg.Port+5, c[0].cfg.Port+1, c[0].cfg.Port+5))
	noError(t, m.engine.Follow(ctx, up))
	m.wantConf(t, "wal_receiver_timeout", "6000ms")
	if o := m.awaitObservation(t, "streaming", streams); o.Patience != up.Patience {
		t.Errorf("the patience is %v, so the manager would call Follow again", o.Patience)
	}
	noError(t, m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, start))
	m.wantConf(t, "wal_receiver_timeout", "1000ms")
}

// TestNodeNameSurvivesConfigurationSync verifies that starting the server restores its node name,
// which is part of the tablespace directory names. The name is not restored if those directories
// were renamed too.
func TestNodeNameSurvivesConfigurationSync(t *testing.T) {
	ctx, m := t.Context(), newMembers(t, 2)[0]
	dir := filepath.Join(m.cfg.DataDir, "pg_tblspc", "20000", "PG_9.2_201611171_")
	noError(t, m.engine.RememberNodeName("own"), os.MkdirAll(dir+"own", 0o755))
	for _, stored := range []string{"own", "other"} {
		if stored != "own" {
			noError(t, os.Rename(dir+"own", dir+stored))
		}
		m.editConf(t, "pgxc_node_name", "other")
		noError(t, m.engine.ConfigureStart(ctx))
		m.wantConf(t, "pgxc_node_name", stored)
	}
}

func (m *member) editConf(t *testing.T, name, value string) {
	t.Helper()
	noError(t, conf.Edit(t.Context(), filepath.Join(m.cfg.DataDir, "postgresql.conf"), func(f *conf.File) error { return f.Set(name, value) }))
}

func (m *member) wantConf(t *testing.T, name, want string) {
	t.Helper()
	f, err := conf.Open(filepath.Join(m.cfg.DataDir, "postgresql.conf"))
	noError(t, err)
	if got, _ := f.Get(name); got.Value != want {
		t.Errorf("%s is %q, want %q", name, got.Value, want)
	}
}
