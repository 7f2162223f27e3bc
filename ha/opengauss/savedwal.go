// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

var _ ha.WALSaver = (*Engine)(nil)

// SavedWAL lists the WAL that Rejoin has saved; see Config.SavedWAL.
func (e *Engine) SavedWAL(context.Context) ([]ha.SavedWAL, error) {
	sets, err := e.savedWAL().List()
	return sets, e.failed("list saved WAL of", err)
}

func (e *Engine) savedWAL() savedwal.Store {
	return savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.dir.Owner, e.log)
}

// haltAndSave stops the server and saves the WAL that the upstream lacks. It returns nil if a
// build may then replace the data.
func (e *Engine) haltAndSave(ctx context.Context, spec ha.RejoinSpec) error {
	// If a build was interrupted, the WAL was already saved before that build changed the data.
	if state, err := e.dir.State(); err != nil || state != ha.DataPresent || e.control.unserved(ctx) {
		return e.halt(ctx)
	}
	o, err := e.Observe(ctx)
	if err != nil {
		return err
	}
	if o.Streaming && o.Address == spec.Upstream.Address { // its WAL has not diverged
		if err := savedwal.CheckSource(ctx, spec.Reviewer); err != nil {
			return err
		}
		return e.halt(ctx)
	}
	if err := e.halt(ctx); err != nil {
		return err
	}
	var t savedwal.Tail
	if o.Clean || (o.Answers && !o.Recovering) {
		t.Reported = o.LSN
	}
	t.Known.Timeline = o.Timeline
	if t.Known.Fork, err = e.forkPoint(ctx, spec, &o); err != nil {
		return err
	}
	if t.Known.Fork != 0 {
		t.Known.ForkTimeline = o.Timeline
	}
	if t.Dir, err = walfile.Open(e.dir.WALPath(), walfile.OpenGauss); err != nil {
		t.Known.Problem = err.Error()
	} else {
		t.Log = t.Dir.Log(1, nil)
	}
	t.Term = spec.Term
	return e.noteReview(e.preserve(ctx, spec, t))
}

// preserve saves the WAL after the fork and has it reviewed. The server cannot tell a member that is too far
// behind from one side of a fork in the same term, so the WAL before the assumed fork is checked too.
func (e *Engine) preserve(ctx context.Context, spec ha.RejoinSpec, t savedwal.Tail) error {
	store := e.savedWAL()
	t, err := store.WithHeldFork(ctx, t)
	if err == nil {
		err = store.Preserve(ctx, t, spec.Reviewer)
	}
	if unreadable := t.Dir == nil || len(t.Log.Segments) == 0; err != nil || unreadable || spec.Copy {
		return err
	}
	if err := store.CheckNotOlderThanCluster(ctx, spec, t); err != nil || t.Reported == 0 || t.Reported > t.Known.Fork {
		return err
	}
	t.Known.Fork, t.Known.ForkTimeline = 0, 0
	return store.KeepUncompared(ctx, t)
}

// forkPoint returns the position up to which the upstream has this member's WAL, or 0 if that is
// unknown. openGauss keeps no history of its terms, so only the manager knows where a term ended.
// The position is unknown if the upstream is in another cluster, and in a DCF group, which runs its
// own elections.
func (e *Engine) forkPoint(ctx context.Context, spec ha.RejoinSpec, o *ha.Observation) (ha.LSN, error) {
	const timeout = 2 * time.Second
	if o.Timeline == 0 || spec.GivenUp != "" {
		return 0, nil
	}
	if e.cfg.Password != "" {
		ask, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if p, _, err := e.askSource(ask, spec.Upstream.Address); err == nil && p.Timeline == o.Timeline {
			return p.LSN, nil
		}
	}
	if spec.Reviewer == nil || e.cfg.DCF || isAbroad(spec.Upstream) {
		return 0, nil
	}
	return spec.Reviewer.ForkPoint(ctx, o.Timeline)
}

// checkReplayable returns an error if a standby's WAL is damaged between its replay position and
// the position that it reported in the election. An unreadable record counts as damage only if
// valid records follow it, so that an unknown WAL format cannot prevent a failover.
func checkReplayable(ctx context.Context, path string, applied, elected ha.LSN) error {
	if applied == 0 || applied >= elected {
		return nil
	}
	dir, err := walfile.Open(path, walfile.OpenGauss)
	if err != nil {
		return nil // with shared storage the WAL is not in the data directory
	}
	sum, err := dir.Log(1, nil).Scan(ctx, applied)
	if err == nil && sum.Gap != 0 && sum.Gap < elected {
		return fmt.Errorf("%w: replay ends at %v, but WAL was received up to %v", ha.ErrShortPromotion, sum.Gap, elected)
	}
	return err
}
