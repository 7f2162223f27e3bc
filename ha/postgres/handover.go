// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/engine/successor"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// memberSender is a WAL sender of a primary that streams to a standby.
type memberSender struct {
	PID        int
	Name       string // application_name
	Unreplayed int64  // bytes
	Near       bool   // the standby lacks less than half of the WAL that every member keeps
}

const memberSendersQuery = `
SELECT s.pid, coalesce(s.application_name, ''), pg_wal_lsn_diff(pg_current_wal_flush_lsn(), w.replay_lsn)::bigint,
  2 * pg_wal_lsn_diff(pg_current_wal_flush_lsn(), w.flush_lsn) < coalesce(pg_size_bytes(current_setting('wal_keep_size', true)),
    current_setting('wal_keep_segments', true)::bigint * pg_size_bytes(current_setting('wal_segment_size')))
FROM pg_stat_get_activity(NULL) s JOIN pg_stat_get_wal_senders() w ON w.pid = s.pid
WHERE NOT pg_is_in_recovery() AND s.datid IS NULL AND w.flush_lsn IS NOT NULL AND w.replay_lsn IS NOT NULL`

func memberSenders(ctx context.Context, conn *pgx.Conn) ([]memberSender, error) {
	rows, err := conn.Query(ctx, memberSendersQuery)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[memberSender])
}

func (s memberSender) serves(member string) bool {
	name, _ := pgconf.SplitName(s.Name)
	return strings.EqualFold(string(name), member)
}

// hurryHandover keeps the clean shutdown of a primary from waiting for anything that its successor does not
// need. Call it before the shutdown begins, and call the result when the shutdown has ended.
func (la *launcher) hurryHandover(ctx context.Context, srv server) (end func()) {
	const timeout = 250 * time.Millisecond
	next := successor.From(ctx)
	if next.Member == "" {
		return func() {}
	}
	var senders []memberSender
	var archiver int
	ask, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := la.local.onSession(ask, srv, func(conn *pgx.Conn) (err error) {
		if senders, err = memberSenders(ask, conn); err != nil {
			return err
		}
		return conn.QueryRow(ask, archiverQuery).Scan(&archiver)
	})
	i := slices.IndexFunc(senders, func(s memberSender) bool { return s.serves(next.Member) })
	if err != nil || i < 0 {
		return func() {} // the shutdown has its usual timeouts
	}
	// A shutdown switches to a new segment and archives all pending files. After SIGTERM, the archiver only
	// completes its current file (pgarch.c). archiveRemaining archives the others before the next start.
	if archiver != 0 && !next.Leaving {
		if err := postmaster.Signal(archiver, syscall.SIGTERM); err != nil {
			la.log.Warn("cannot stop the archiver", zap.Error(err))
		}
	}
	ctx, stop := context.WithCancel(ctx)
	var worker sync.WaitGroup
	worker.Go(func() { la.releaseStandbys(ctx, senders[i].PID, senders) })
	return func() {
		stop()
		worker.Wait()
	}
}

// releaseStandbys disconnects the standbys that still delay a shutdown when the successor's sender has
// exited, which it does once the successor has confirmed all WAL. They get the rest from the successor. A
// standby that is too far behind for that is left alone.
func (la *launcher) releaseStandbys(ctx context.Context, successorPID int, senders []memberSender) {
	const grace = 100 * time.Millisecond
	if postmaster.WaitGone(ctx, successorPID) != nil || !wait.For(ctx, grace) {
		return
	}
	if !la.control.HasShutDown(ctx) {
		return // the successor disconnected early, so another standby may have to take over
	}
	var slow []client
	for _, s := range senders {
		if s.Near && s.PID != successorPID {
			slow = append(slow, client{PID: s.PID, Application: s.Name})
		}
	}
	la.procs.terminateClients(ctx, slow)
}
