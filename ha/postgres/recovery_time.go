// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/internal/outage"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// recoveryMeter estimates [ha.Observation].RecoveryTime.
type recoveryMeter struct {
	sync.Mutex
	meter outage.Meter

	postmaster, startup int // process IDs; startup is 0 if it was not found
	applied             ha.LSN
	worked              time.Duration
}

// replayTime returns the processor time of a standby's startup process, or 0 if that is unknown. It reads
// the time only if replay has advanced. The caller holds the lock.
func (r *recoveryMeter) replayTime(srv server, applied ha.LSN) time.Duration {
	if r.postmaster != srv.pid {
		r.startup = startupOf(srv.pid)
		r.postmaster = srv.pid
		r.applied = 0
	}
	if r.startup != 0 && applied != r.applied {
		r.applied, r.worked = applied, 0
		if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", r.startup)); err == nil {
			_, _ = fmt.Sscan(string(text), &r.worked) // nanoseconds; 0 after an error
		}
	}
	return r.worked
}

// startupOf returns the ID of a postmaster's startup process, or 0.
func startupOf(parent int) int {
	for _, pid := range postmaster.Children(parent) {
		if hasTitle(pid, "startup") {
			return pid
		}
	}
	return 0
}

// report adds the estimate to the observation of a server that responds.
func (r *recoveryMeter) report(srv server, a *observationRow, o *ha.Observation) {
	s := outage.Sample{
		At: a.began, Process: srv.pid, Standby: a.standby, End: o.LSN, From: o.Applied,
		Paused: a.paused, Unknown: a.standby && (a.recovering || a.delay != "0"),
		Buffers: ha.Bytes(a.buffers), Segment: ha.Bytes(a.segment), SyncsEachFile: !a.syncfs && !a.noFsync,
	}
	if !a.standby {
		s.From, _ = ha.ParseLSN(a.redo) // 0 means no estimate
	}
	r.Lock()
	defer r.Unlock()
	if a.standby {
		s.Worked = r.replayTime(srv, o.Applied)
	}
	r.meter = r.meter.Sampled(s)
	o.RecoveryTime = r.meter.Time()
	if text := r.meter.Warning(); text != "" {
		o.Warnings = o.Warnings.With(readiness.ReplayBacklog, text)
	}
}

// recallRecoveryTime gives a crashed primary the estimate from its last response. A primary that may have
// acknowledged unconfirmed commits gets none, so that it is restarted even if the store does not show that yet.
// That includes every subscriber, for the reason that postmaster.Kill gives.
func (mo *monitor) recallRecoveryTime(o *ha.Observation) {
	last := mo.local.seen.Load()
	if login := mo.logins.login.Load(); login == nil || login.subscriptions.exist {
		return
	}
	crashed := o.Role == ha.RolePrimary && !o.Clean
	if crashed && last != nil && last.wrote(o.SystemID, last.o.Timeline) && !last.o.Unconfirmed {
		o.RecoveryTime = last.o.RecoveryTime
	}
}

// unblockReplay terminates the sessions that block replay, until the standby streams steadily. The server requests
// the new timeline only after it has replayed all WAL of the old one, and the new primary's commits wait for that.
// Replay that an operator has paused stays paused.
func (fo *follower) unblockReplay(ctx context.Context) {
	const every, steady, limit = 50 * time.Millisecond, 10 * time.Second, 10 * time.Minute
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	srv, err := fo.procs.running()
	if err != nil {
		return
	}
	last := ""
	moved := time.Now()
	replaying := time.Now()
	err = engine.Poll(ctx, every, "the standby to replay its WAL", func() (bool, error) {
		var r replay
		var receives bool
		err := fo.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, "SELECT *, EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') FROM ("+replayQuery+") r").
				Scan(&r.PID, &r.Standby, &r.Applied, &r.Kind, &r.Event, &r.Paused, &r.Target, &receives)
		})
		if r.Applied != last {
			last, moved = r.Applied, time.Now()
		}
		switch {
		case err != nil, !r.Standby, r.Paused, r.waitsForPromotion():
			return true, err
		case receives, r.drained(): // the upstream may not have been promoted yet
			return time.Since(replaying) > steady, nil
		}
		replaying = time.Now()
		if r.blocked(time.Since(moved)) && cancelableShell(r.PID) == 0 { // not in restore_command
			return false, fo.terminateBlockers(ctx, srv)
		}
		return false, nil
	})
	if err != nil && ctx.Err() == nil {
		fo.log.Info("cannot check whether sessions block replay", zap.Error(err))
	}
}
