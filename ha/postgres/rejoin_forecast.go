// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Replay takes much longer than reading the WAL, so a rejoin first reads the files to see what will follow it.

// forecast is what the WAL files show about a rejoin. The zero value means that only the server can tell.
type forecast struct {
	diverged bool // the WAL continues after the upstream has left its timeline
	// end is set for a crashed primary whose WAL is intact, and ends exactly where the upstream has left its timeline.
	end pgdata.Position
}

// forecast reads the WAL of a member whose data is not in doubt. The later steps report files that cannot be read.
func (rj *rejoiner) forecast(ctx context.Context, log pgdata.UpstreamWAL) (none forecast) {
	dir, err := walfile.Open(rj.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil || rj.gate.Marks().Doubts != 0 || dir.Timeline() >= log.TLI {
		return none
	}
	timeline := dir.Timeline()
	local, fork := pgdata.LogIn(dir, timeline), sharedHistory(dir, timeline, log).End
	last, err := local.LastHeader(ctx, ^ha.LSN(0))
	if err != nil || fork == 0 {
		return none
	}
	if last.End != fork {
		return forecast{diverged: last.End > fork}
	}
	c, err := rj.control.Read(ctx)
	if err != nil || !rj.crashedAsPrimary(c) || c.Timeline != timeline || c.Checkpoint >= fork {
		return none
	}
	if found, err := local.Scan(ctx, c.Redo); err != nil || found.Gap != 0 || found.End != fork {
		return none
	}
	return forecast{end: pgdata.Position{TLI: timeline, LSN: fork}}
}

// crashedAsPrimary reports whether the data is a primary's, and no process has used it since its crash.
func (rj *rejoiner) crashedAsPrimary(c pgdata.Control) bool {
	if srv, err := rj.procs.find(); err != nil || srv.runs() {
		return false
	}
	if begin, err := rj.dir.BackupStart(); err != nil || begin.LSN != 0 {
		return false
	}
	role, err := rj.dir.LastRole()
	return err == nil && role == ha.RolePrimary && c.State == pgdata.StateInProduction
}

// mayResumeUnrecovered reports whether a crashed primary whose WAL ends at the given position can start as the
// upstream's standby at once. It then replays its WAL once instead of twice. That requires the upstream to have
// the same last records; all other cases need the recovered server, if only to export the rows of a held member.
func (rj *rejoiner) mayResumeUnrecovered(ctx context.Context, spec ha.RejoinSpec, end pgdata.Position) bool {
	q, err := rj.compare(ctx, spec, end)
	if err != nil || q.records != custody.Same {
		return false
	}
	if act, _ := q.Route(); act != custody.Resume || rj.checkWALAvailable(ctx, spec.Upstream, q.upstream, end) != nil {
		return false
	}
	_, err = q.Permit(ctx, custody.Resume)
	return err == nil
}

// requestCheckpoint has the upstream complete its first checkpoint, unless that could remove WAL which shows a fork.
// The rewind repeats both steps, and reports their failures.
func (rj *rejoiner) requestCheckpoint(ctx context.Context, up ha.Upstream, timeline uint32) {
	if records, _ := rj.custodian.compareWAL(ctx, up, nil); records == custody.Same {
		_, _ = rj.peers.awaitRewindable(ctx, up, timeline)
	}
}

// rewindPreparation is the upstream's part of a rewind, which runs while this member replays its WAL: the check of
// its data, and its first checkpoint. The zero value has prepared nothing.
type rewindPreparation struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	checked chan struct{} // closed when the following fields are set
	verdict error
	at      time.Time
}

// start runs both functions in the background until stop is called.
func (p *rewindPreparation) start(ctx context.Context, check func(context.Context) error, checkpoint func(context.Context)) {
	ctx, p.cancel = context.WithCancel(ctx)
	p.checked = make(chan struct{})
	p.running.Go(func() { checkpoint(ctx) })
	p.running.Go(func() {
		defer close(p.checked)
		p.verdict = check(ctx)
		p.at = time.Now()
	})
}

// result implements gate.Inquiry.EarlierCheck. A result expires during a long replay.
func (p *rewindPreparation) result() (known bool, verdict error) {
	const lifetime = 5 * time.Minute
	if p.checked == nil {
		return false, nil
	}
	<-p.checked
	return time.Since(p.at) < lifetime, p.verdict
}

// stop must precede a copy, which has its own check. A member can request only one check at a time.
func (p *rewindPreparation) stop() {
	if p.cancel != nil {
		p.cancel()
		p.running.Wait()
	}
}
