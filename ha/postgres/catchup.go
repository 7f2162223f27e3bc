// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"
)

// replay describes the state of a standby's startup process.
type replay struct {
	PID     int
	Standby bool
	Applied string
	Kind    string // wait_event_type; empty if the process is not waiting
	Event   string // wait_event
	Paused  bool
	Target  bool // a recovery target is set
}

const replayQuery = `
SELECT coalesce(s.pid, 0), pg_is_in_recovery(), coalesce(pg_last_wal_replay_lsn(), '0/0')::text, coalesce(s.wait_event_type, ''), coalesce(s.wait_event, ''),
  CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END,
  concat(current_setting('recovery_target'), current_setting('recovery_target_lsn'), current_setting('recovery_target_name'),
    current_setting('recovery_target_time'), current_setting('recovery_target_xid')) <> ''
FROM (SELECT) one LEFT JOIN pg_stat_get_activity(NULL) s ON s.backend_type = 'startup'`

// drained reports whether all local WAL has been replayed: recovery has tried all its sources and
// is waiting for more.
func (r replay) drained() bool {
	return !r.Standby || replayWaitOf(r.Kind, r.Event) == waitsForWAL
}

// waitsForPromotion reports whether WAL replay is in a wait that will not end until the server is
// promoted.
func (r replay) waitsForPromotion() bool {
	return replayWaitOf(r.Kind, r.Event) == waitsForDelay || r.Paused && r.Target
}

// blocked reports whether a session is blocking replay (src/backend/storage/ipc/standby.c).
// PostgreSQL 12 reports no wait event for a snapshot conflict, so blocked also considers how long
// replay has been stalled (the argument "still").
func (r replay) blocked(still time.Duration) bool {
	const silent = 500 * time.Millisecond
	return replayWaitOf(r.Kind, r.Event) == waitsForSession || r.Event == "" && !r.Paused && still > silent
}

// catchUp waits until a standby has replayed all its WAL. It runs before the promotion is
// requested, because this wait can be canceled and a promotion cannot. It terminates sessions that
// block replay, since the cluster accepts no writes until replay has finished.
func (fo *follower) catchUp(ctx context.Context, srv server, restore *restoreMonitor) error {
	const between = 50 * time.Millisecond // terminated sessions take a moment to exit
	var last string
	var moved, cleared time.Time
	resumed := false
	return poll(ctx, "the standby to replay its WAL", func() (bool, error) {
		var r replay
		err := fo.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, replayQuery).Scan(&r.PID, &r.Standby, &r.Applied, &r.Kind, &r.Event, &r.Paused, &r.Target)
		})
		if err != nil {
			if ctx.Err() != nil {
				return false, nil
			}
			return false, err
		}
		now := time.Now()
		restore.startup = r.PID
		if r.Applied != last || moved.IsZero() {
			last, moved = r.Applied, now
		}
		switch {
		case r.drained(), r.waitsForPromotion():
			return true, nil
		case restore.hangs():
			return false, errRestoreHangs
		case r.Paused && !resumed:
			fo.log.Info("resuming WAL replay, which was paused manually")
			resumed = true
			return false, fo.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
				_, err := conn.Exec(ctx, "SELECT pg_wal_replay_resume()")
				return err
			})
		case restore.command == nil && r.blocked(now.Sub(moved)) && now.Sub(cleared) > between:
			cleared = now
			return false, fo.terminateBlockers(ctx, srv)
		}
		return false, nil
	})
}

// blockersQuery finds the sessions that block replay: those holding a lock that replay needs, or
// else those with the oldest snapshot. pg_blocking_pids does not work for the startup process.
const blockersQuery = `
WITH blockers AS (SELECT g.pid FROM pg_stat_activity s JOIN pg_locks w ON w.pid = s.pid AND NOT w.granted JOIN pg_locks g ON g.granted AND g.pid <> w.pid
      AND (g.locktype, g.database, g.relation, g.page, g.tuple, g.virtualxid, g.transactionid, g.classid, g.objid, g.objsubid)
        IS NOT DISTINCT FROM (w.locktype, w.database, w.relation, w.page, w.tuple, w.virtualxid, w.transactionid, w.classid, w.objid, w.objsubid)
    WHERE s.backend_type = 'startup'),
  c AS (SELECT pid, usename, application_name, age(backend_xmin) AS age FROM pg_stat_activity
    WHERE backend_type NOT IN ('startup', 'walsender', 'walreceiver') AND datid IS NOT NULL AND pid <> pg_backend_pid())
SELECT pid, coalesce(usename, ''), coalesce(application_name, ''), pg_terminate_backend(pid) FROM c
WHERE CASE WHEN EXISTS (SELECT FROM blockers) THEN pid IN (SELECT pid FROM blockers) ELSE age = (SELECT max(age) FROM c) END`

func (fo *follower) terminateBlockers(ctx context.Context, srv server) error {
	return fo.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, blockersQuery)
		if err != nil {
			return err
		}
		var pid int
		var user, application string
		var done bool
		_, err = pgx.ForEachRow(rows, []any{&pid, &user, &application, &done}, func() error {
			fo.log.Warn("terminated a session that was delaying the promotion", zap.Int("pid", pid), zap.String("user", user), zap.String("application", application))
			return nil
		})
		return err
	})
}
