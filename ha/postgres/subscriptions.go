// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// A subscription's workers, including those that copy tables, ignore the server's synchronous_commit
// and use the subscription's own value, which is off by default. They then confirm a change to the
// publisher once it is flushed locally (get_flush_position in worker.c). The publisher never sends it
// again, so a failover loses it.

// unsafeSubscriptionsQuery returns the name and the database of each such subscription. It also reports
// whether any subscription is enabled.
const unsafeSubscriptionsQuery = `SELECT ARRAY(SELECT format('%I in database %I', subname, datname)
	FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled AND lower(subsynccommit) <> ALL ($1) ORDER BY datname, subname),
	EXISTS (SELECT FROM pg_subscription WHERE subenabled)`

// subscriptionInfo describes the enabled subscriptions of a server.
type subscriptionInfo struct {
	exist   bool
	warning string // about those that do not wait for standbys
}

func readSubscriptions(ctx context.Context, conn *pgx.Conn) (info subscriptionInfo, err error) {
	const maxNamed = 3
	var names []string
	if err := conn.QueryRow(ctx, unsafeSubscriptionsQuery, pgconf.WaitingLevels()).Scan(&names, &info.exist); err != nil || len(names) == 0 {
		return info, err
	}
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], fmt.Sprintf("and %d more", len(names)-maxNamed))
	}
	info.warning = "a failover can lose changes that subscriptions have received, because their synchronous_commit does not wait for standbys: " +
		strings.Join(names, ", ")
	return info, nil
}
