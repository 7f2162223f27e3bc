// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// lateError means that a server did not reach a point in the WAL in time.
type lateError string

func (e lateError) Error() string { return string(e) }

func (s *session) queryLSN(ctx context.Context, sql string) (wal.LSN, error) {
	v, err := s.queryRow(ctx, "%s", sql)
	if err != nil {
		return 0, err
	}
	return wal.ParseLSN(v[0])
}

// replayed returns a standby's replay position. It notices if the server has been promoted.
func (s *session) replayed(ctx context.Context) (wal.LSN, error) {
	query := "SELECT pg_last_wal_replay_lsn(), pg_is_in_recovery()"
	if s.gauss {
		query = "SELECT lsn, pg_is_in_recovery() FROM pg_last_xlog_replay_location()"
	}
	v, err := s.queryRow(ctx, "%s", query)
	if err != nil {
		return 0, err
	}
	s.standby = v.bool(1)
	if !s.standby {
		return 0, nil
	}
	return wal.ParseLSN(v[0])
}

// position returns a WAL position that includes every change that is visible on this server, and
// makes sure that the WAL up to it will be sent. An asynchronous commit or a call of nextval may not
// be flushed yet, so a primary with unflushed WAL commits an empty transaction.
func (s *session) position(ctx context.Context) (wal.LSN, error) {
	switch {
	case s.shared: // nothing is compared
		return 0, nil
	case s.standby:
		return s.replayed(ctx)
	case s.gauss:
		return s.queryLSN(ctx, "SELECT pg_current_xlog_insert_location(), txid_current()")
	}
	return s.queryLSN(ctx, "SELECT l, CASE WHEN l > pg_current_wal_flush_lsn() THEN txid_current() END FROM pg_current_wal_insert_lsn() l")
}

// hold replaces the session's snapshot on a primary, and returns the flushed WAL position. While the
// snapshot exists, the primary removes no row version that a standby's snapshot from after that
// position needs. The check's statements therefore do not conflict with WAL replay, whatever
// hot_standby_feedback is.
func (s *session) hold(ctx context.Context) (wal.LSN, error) {
	if err := s.open(ctx); err != nil || s.standby || s.gauss {
		return 0, err
	}
	sql := "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_wal_flush_lsn()"
	if s.conn.TxStatus() != 'I' {
		sql = "ROLLBACK; " + sql
	}
	return s.queryLSN(ctx, sql)
}

// await does the waiting that a request asks for.
func (s *session) await(ctx context.Context, q request) error {
	limit := time.Duration(q.WaitMillis) * time.Millisecond
	switch {
	case s.standby && q.After != 0:
		return poll(ctx, limit, func() (string, error) {
			at, err := s.replayed(ctx)
			if err != nil || !s.standby || at >= q.After {
				return "", err
			}
			return fmt.Sprintf("the server has replayed WAL only up to %s, and did not reach %s within %s", at, q.After, limit), nil
		})
	case !s.standby && q.Settle:
		return s.settle(ctx, limit)
	}
	return nil
}

// settle waits for the commits that are now waiting for a synchronous standby. Standbys can show such
// a commit before the primary does.
func (s *session) settle(ctx context.Context, limit time.Duration) error {
	var waiting []row
	first, query := true, "SELECT pid, query_start, xact_start FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
	if s.gauss {
		query = "SELECT sessionid, query_id FROM pg_thread_wait_status WHERE wait_status = 'wait wal sync'"
	}
	return poll(ctx, limit, func() (string, error) {
		now, err := s.query(ctx, "%s", query)
		if first {
			waiting, first = slices.Clone(now), false
		}
		waiting = slices.DeleteFunc(waiting, func(w row) bool {
			return !slices.ContainsFunc(now, func(n row) bool { return slices.Equal(n, w) })
		})
		if len(waiting) == 0 {
			return "", err
		}
		return fmt.Sprintf("a commit has been waiting for a synchronous standby for %s", limit), nil
	})
}

// poll calls obstacle until it returns none. When the limit expires, the obstacle becomes a [lateError].
func poll(ctx context.Context, limit time.Duration, obstacle func() (string, error)) error {
	const longestDelay = 50 * time.Millisecond
	deadline := time.Now().Add(limit)
	for range wait.Attempts(ctx, wait.Doubling(time.Millisecond, longestDelay)) {
		text, err := obstacle()
		switch {
		case isTransient(err) && time.Now().Before(deadline):
		case err != nil || text == "":
			return err
		case time.Now().After(deadline):
			return lateError(text)
		}
	}
	return context.Cause(ctx)
}
