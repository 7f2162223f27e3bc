// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strings"

	"go.uber.org/zap"
)

// looseMarker stands in the run directory while statements may still run that were
// begun without a synchronous set.
const looseMarker = "loose"

// activityQuery lists the sessions. The server's own threads have no client's port.
const activityQuery = "SELECT pid, sessionid, application_name, client_port, state, query_start FROM pg_stat_activity"

// awaitStatements waits for the end of all clients' statements that were begun before
// every session was told to read the configuration again.
func (e *Engine) awaitStatements(ctx context.Context) error {
	// The postmaster tells the sessions one after the other, and takes new ones when it
	// is through: what begins after this connection knows the configuration.
	conn, err := e.own.connect(ctx, connectOnce)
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
			e.log.Info("waiting for statements that still use the old synchronous set", zap.Int("count", len(old)))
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

// runningStatements names the statements of clients in rows of activityQuery. A
// session that does not tell its state may run one.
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

// ownPrefix begins the names of the engine's own sessions, which write no rows.
const ownPrefix = "gausskit:"
