// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package gaussdbsim_test

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

// TestMainStandby verifies that the cross-region standby reports its role, streams over its own
// channel, serves cascade standbys, rejects writes, and cannot be promoted.
func TestMainStandby(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3, "synchronous_commit = local")
	a, b, c := nodes[0], nodes[1], nodes[2]
	channel := func(from, to *node, flags string) string {
		return fmt.Sprintf("'localhost=127.0.0.1 localport=%d remotehost=127.0.0.1 remoteport=%d %s'\n", from.port+1, to.port+1, flags)
	}
	const abroad, near = "iscascade=false iscrossregion=true", "iscascade=true iscrossregion=false"
	b.append("replconninfo1 = " + channel(b, a, abroad) + "replconninfo2 = " + channel(b, c, near))
	c.append("replconninfo1 = " + channel(c, a, abroad) + "replconninfo2 = " + channel(c, b, near))
	b.mustCtl("restart", "-M", "hadr_main_standby")
	b.follows()
	c.mustCtl("restart", "-M", "cascade_standby")
	c.follows()
	if q := b.query(); q.HA.Role != ha.RoleMainStandby || q.Receiver.LocalRole != ha.RoleMainStandby || q.Receiver.PeerRole != "Primary" || len(q.Senders) != 1 {
		t.Errorf("query = %+v, want a main standby that receives from a primary and has 1 sender", q)
	}
	a.exec("insert into t values (1, 'one')")
	c.eventually("replicated", func() bool { return c.rows() == 1 })
	_, err := b.admin().Exec(t.Context(), "insert into t values (2, 'two')")
	if answer, ok := err.(*pgconn.PgError); !ok || answer.Code != "25006" {
		t.Errorf("a write: %v", err)
	}
	if out := b.ctl("failover", "-t", "2"); out.exit != 1 {
		t.Errorf("failover: exit %d\n%s", out.exit, out.text)
	}
	b.mustCtl("stop")
	// The server becomes the main standby, so gs_ctl times out waiting for "Standby".
	if out := c.ctl("failover", "-t", "2"); out.exit != 1 {
		t.Errorf("failover of a cascade standby: exit %d\n%s", out.exit, out.text)
	}
	c.follows()
	if q := c.query(); q.HA.Role != ha.RoleMainStandby {
		t.Errorf("the cascade standby became %s", q.HA.Role)
	}
}
