// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/route"
)

// errStandby means that the server that was reported as the primary is a standby. That is temporary
// if a former primary has restarted before the managers reported the change.
var errStandby = errors.New("the server is a standby")

// mismatch records that a target for writes is a standby.
type mismatch struct {
	target *route.Target
	err    error
}

// checkPrimary verifies that a new connection for writes has reached a primary. One check is enough,
// because a server ends all sessions when it becomes a standby.
func (c *Cluster) checkPrimary(ctx context.Context, conn *pgconn.PgConn, target *route.Target) error {
	standby, err := inRecovery(ctx, conn)
	if err != nil {
		return err
	}
	if !standby {
		c.mismatch.Store(nil)
		return nil
	}
	var manager string
	if i := slices.IndexFunc(c.members, func(m route.Member) bool { return m.Address == target.Address }); i >= 0 {
		manager = c.members[i].Manager
	}
	err = fmt.Errorf("client: %s is the primary according to its manager (%s), but %w; if this persists, check that Options.Managers is in the order of the hosts",
		target.Address, cmp.Or(manager, "port 8008"), errStandby)
	c.mismatch.Store(&mismatch{target, err})
	return err
}

func inRecovery(ctx context.Context, conn *pgconn.PgConn) (bool, error) {
	if reported := conn.ParameterStatus("in_hot_standby"); reported != "" { // PostgreSQL 14 and later
		return reported == "on", nil
	}
	results, err := conn.Exec(ctx, "SELECT 1 WHERE pg_catalog.pg_is_in_recovery()").ReadAll()
	return err == nil && len(results) == 1 && len(results[0].Rows) == 1, err
}
