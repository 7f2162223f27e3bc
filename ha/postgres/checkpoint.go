// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine/successor"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Checkpoint makes the server flush the data that a shutdown would otherwise have to write. Clients
// modify more pages meanwhile, so it repeats the checkpoint while that leaves less to write. Before a
// switchover it also waits for the target to replay its WAL. It begins no such extra work in the second
// half of its timeout, which is 30 s if ctx has no deadline.
func (e *Engine) Checkpoint(ctx context.Context) error {
	conn, err := e.local.connect(ctx)
	if err != nil {
		return e.failed("checkpoint", err)
	}
	defer closeSession(conn)
	next, limit := successor.From(ctx), 30*time.Second
	if end, ok := ctx.Deadline(); ok {
		limit = time.Until(end)
	}
	p := stopPreparation{
		budget: limit/2 - next.Waited,
		checkpoint: func() error {
			_, err := conn.Exec(ctx, "CHECKPOINT")
			return err
		},
		backlog: func() int64 { return replayBacklog(ctx, conn, next.Member) },
	}
	rounds, err := p.run(ctx)
	if len(rounds) > 1 {
		e.log.Info("wrote checkpoints to shorten the shutdown", zap.Durations("durations", rounds))
	}
	return e.failed("checkpoint", err)
}

// replayBacklog returns how many bytes of this primary's WAL a standby has yet to replay, or 0 if that is
// unknown.
func replayBacklog(ctx context.Context, conn *pgx.Conn, member string) (backlog int64) {
	if member == "" {
		return 0
	}
	senders, _ := memberSenders(ctx, conn) // the switchover works without this information
	for _, s := range senders {
		if s.serves(member) {
			backlog = max(backlog, s.Unreplayed)
		}
	}
	return backlog
}

// stopPreparation does the work that would otherwise be done while writes are blocked.
type stopPreparation struct {
	budget     time.Duration // for everything but the first checkpoint
	checkpoint func() error
	backlog    func() int64 // bytes that the successor has yet to replay
}

// run returns the duration of each round. A round is a checkpoint and the wait for the successor, and its
// duration determines how many pages the next checkpoint finds modified.
func (p stopPreparation) run(ctx context.Context) (rounds []time.Duration, err error) {
	const short = 100 * time.Millisecond
	start, gaining := time.Now(), true
	var previous time.Duration // of the last checkpoint; 0 if the next one may have more to write
	for {
		began := time.Now()
		if err := p.checkpoint(); err != nil {
			return rounds, err
		}
		wrote := time.Since(began)
		gaining = gaining && p.awaitReplay(ctx, start.Add(p.budget*2/3))
		round := time.Since(began)
		rounds = append(rounds, round)
		waited := round-wrote > short
		levelled := !waited && previous > 0 && wrote > previous*3/4
		next := wrote
		if len(rounds) == 1 {
			next /= 4 // the first checkpoint also wrote the pages of the minutes before it
		}
		if round <= short || levelled || time.Since(start)+next > p.budget {
			return rounds, nil
		}
		previous = wrote
		if waited {
			previous = 0
		}
	}
}

// awaitReplay waits until the successor has little left to replay. It returns false at the given time, or
// if the backlog does not shrink: only stopping the primary then lets the successor catch up.
func (p stopPreparation) awaitReplay(ctx context.Context, end time.Time) bool {
	const little = 2 << 20
	const every = 20 * time.Millisecond
	const patience = 2 * time.Second // twice the interval at which an idle standby reports its position
	least, gained := p.backlog(), time.Now()
	for least > little {
		if !time.Now().Before(end) || time.Since(gained) > patience || !wait.For(ctx, every) {
			return false
		}
		if now := p.backlog(); now < least {
			least, gained = now, time.Now()
		}
	}
	return true
}

func (s *localServer) checkpoint(ctx context.Context) error {
	return s.withSession(ctx, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "CHECKPOINT")
		return err
	})
}

// rewindQuery is what a member polls on its upstream before it runs pg_rewind. The upstream's manager
// recognizes the text, which released versions also send.
const rewindQuery = "SELECT timeline_id FROM pg_control_checkpoint()"

// firstCheckpointQuery reports whether a primary has yet to complete a checkpoint on its timeline, how much
// WAL that checkpoint covers, and whether a member waits for it. Without track_activities, any session of
// another manager may be waiting.
const firstCheckpointQuery = `
SELECT CASE WHEN pg_is_in_recovery() THEN false ELSE timeline_id < ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END,
  CASE WHEN pg_is_in_recovery() THEN 0 ELSE pg_wal_lsn_diff(pg_current_wal_lsn(), redo_lsn)::bigint END,
  EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE application_name = $1 AND client_addr IS NOT NULL AND (query = $2 OR state = 'disabled'))
FROM pg_control_checkpoint()`

// finishFirstCheckpoint completes, in the background, the first checkpoint after a promotion. pg_rewind cannot
// see the new timeline before that. The server spreads this checkpoint over minutes. Writing it at once
// competes with commits for the disk, so a large one is hurried only when a member waits to rewind.
func (hk *housekeeper) finishFirstCheckpoint(srv server) {
	const every = 500 * time.Millisecond // also lets the standbys connect first, because commits are waiting for them
	const small = 64 << 20
	if hk.firstCheckpoint.Swap(int64(srv.pid)) == int64(srv.pid) {
		return
	}
	hk.tasks.run(func(ctx context.Context) {
		for wait.For(ctx, every) && hk.procs.postmaster() == srv.pid {
			var pending, awaited bool
			var size int64
			ask, cancel := context.WithTimeout(ctx, queryTimeout)
			err := hk.local.onSession(ask, srv, func(conn *pgx.Conn) error {
				return conn.QueryRow(ask, firstCheckpointQuery, applicationName, rewindQuery).Scan(&pending, &size, &awaited)
			})
			cancel()
			switch {
			case err == nil && !pending:
				return
			case err == nil && (awaited || size <= small):
				err = hk.local.checkpoint(ctx)
			}
			if err != nil && ctx.Err() == nil {
				hk.log.Debug("cannot complete the checkpoint after the promotion", zap.Error(err))
			}
		}
	})
}
