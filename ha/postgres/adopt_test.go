// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRunningServerIsSetUp verifies that a manually started server is adopted with asynchronous
// replication, and that a member with an empty directory joins it.
func TestRunningServerIsSetUp(t *testing.T) {
	needPostgres(t)
	for _, set := range []string{"", `"pg3.example"`, "*"} {
		t.Run("set "+set, func(t *testing.T) {
			ctx, base, store := testContext(t), tempDir(t), memory.New()
			primary, standby := newMember(t, base, "m1"), newMember(t, base, "m2")
			primary.byInitdb(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
			primary.overwrite(t, "pg_hba.conf", "local all all trust\n")
			primary.addLine(t, "postgresql.conf", "synchronous_standby_names = '"+set+"'")
			primary.runByHand(ctx, t)
			pid, err := primary.pid()
			testkit.Must(t, err)
			primary.manage(ctx, t, store, ha.Durability{})
			admin := ha.NewAdmin(store, "c1", "test")
			eventually(ctx, t, func() bool { return statusOf(t, admin).Writable })
			standby.manage(ctx, t, store, ha.Durability{})
			testkit.Await(t, 40*time.Second, "the new member to stream", func() bool { return standby.observe(ctx, t).Streaming })
			if err := primary.Write(ctx, rowKey()); err != nil {
				t.Errorf("commits wait for the former synchronous set: %v", err)
			}
			if now, err := primary.pid(); now != pid {
				t.Errorf("the server was process %d and is %d, %v", pid, now, err)
			}
		})
	}
}

// runByHand starts a server that the engine has never configured.
func (m *member) runByHand(ctx context.Context, t testing.TB) {
	t.Helper()
	m.addLine(t, "postgresql.conf", "shared_buffers = 16MB")
	m.startUnmanaged(ctx, t, "listen_addresses=127.0.0.1")
	eventually(ctx, t, func() bool {
		conn, err := m.connect(ctx)
		return err == nil && conn.Close(ctx) == nil
	})
}

// TestStreamIsKeptIfAReconnectWouldFail adopts a standby that another tool set up with its own
// replication user. The stream must be kept, because the primary does not accept the engine's
// replication user yet.
func TestStreamIsKeptIfAReconnectWouldFail(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	primary := newMember(t, tempDir(t), "m1")
	primary.byInitdb(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
	primary.runByHand(ctx, t)
	standby := primary.clone(ctx, t)
	standby.addLine(t, "postgresql.auto.conf", fmt.Sprintf("primary_conninfo = 'host=127.0.0.1 port=%d user=postgres'", primary.cfg.Port))
	standby.runByHand(ctx, t)
	standby.streams(ctx, t)
	if err := standby.engine.Follow(ctx, primary.Upstream()); err == nil || !strings.Contains(err.Error(), `"gausskit"`) {
		t.Fatalf("following a primary without the members' role: %v", err)
	}
	testkit.Must(t, primary.Write(ctx, "a"))
	standby.has(ctx, t, "a")

	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{}))
	eventually(ctx, t, func() bool { return standby.engine.Follow(ctx, primary.Upstream()) == nil })
	eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Upstream == "m1" })
}

// TestQuorumModeOnARunningCluster switches a running cluster from lease mode to quorum mode. The
// standbys connected in lease mode, so they ping an idle primary too rarely for quorum mode.
func TestQuorumModeOnARunningCluster(t *testing.T) {
	c := newQuorumCluster(t, func(c *ha.Config) {
		c.Settings.Durability.Quorum, c.Settings.SuspectAfter = false, 1500*time.Millisecond
	})
	testkit.Must(t, c.admin.SetConfig(c.ctx, func(s *ha.Settings) { s.Durability.Quorum = true }))
	eventually(c.ctx, t, func() bool { return c.status().Reign.Quorum })
	c.keepsPrimary(15 * time.Second)
}
