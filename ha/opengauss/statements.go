// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strings"

	"go.uber.org/zap"
)

// looseMarker is a marker file in the run directory. It means that statements that started before
// synchronous replication was enabled may still be running.
const looseMarker = "loose"

// activityQuery lists the sessions. The server's own threads have no client port.
const activityQuery = "SELECT pid, sessionid, application_name, client_port, state, query_start FROM pg_stat_activity"

// awaitStatements waits until the client statements that predate a configuration reload have
// finished. These are the statements that started before the reload signal had reached all
// sessions.
func (pr *promoter) awaitStatements(ctx context.Context) error {
	// The postmaster signals the sessions one by one, and accepts new connections only afterwards.
	// Statements that start after this connection therefore use the new configuration.
	conn, err := pr.own.connect(ctx, connectOnce)
	if err != nil {
		return uncertain(err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	ask := func() (map[string]bool, error) {
		all, err := ask(ctx, conn, activityQuery)
		if err != nil || len(all) != 1 {
			return nil, uncertain(fmt.Errorf("sessions: %w", err))
		}
		return runningStatements(all[0]), nil
	}
	old, err := ask()
	if err != nil {
		return err
	}
	said := false
	return poll(ctx, "statements that started before the synchronous set changed", func() (bool, error) {
		if len(old) == 0 {
			return true, nil
		}
		if !said {
			pr.log.Info("waiting for statements that still use the old synchronous set", zap.Int("count", len(old)))
			said = true
		}
		now, err := ask()
		for statement := range old {
			if !now[statement] {
				delete(old, statement)
			}
		}
		return false, err
	})
}

// runningStatements identifies the client statements in the rows of activityQuery. A session that
// does not report its state is assumed to be running one.
func runningStatements(rows []Row) map[string]bool {
	all := map[string]bool{}
	for _, row := range rows {
		state := row.Field("state")
		if row.Field("client_port") == "" || strings.HasPrefix(row.Field("application_name"), ownPrefix) || strings.HasPrefix(state, "idle") {
			continue
		}
		all[row.Field("pid")+" "+row.Field("sessionid")+" "+row.Field("query_start")] = true
	}
	return all
}

// ownPrefix is the name prefix of the engine's own sessions, which write no rows.
const ownPrefix = "gausskit:"
