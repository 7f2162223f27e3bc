// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

var _ ha.WALSaver = (*Engine)(nil)

// SavedWAL lists the WAL that Rejoin has saved; see Config.SavedWAL.
func (e *Engine) SavedWAL(context.Context) ([]ha.SavedWAL, error) {
	sets, err := e.custodian.saved.List()
	return sets, e.failed("list saved WAL of", err)
}

// haltAndSave stops the server, saves the WAL that the upstream lacks, and requests the permit for a build.
func (co *copier) haltAndSave(ctx context.Context, spec ha.RejoinSpec, act custody.Act) (none custody.Permit, err error) {
	q := co.gate.Inquire(spec)
	diverged, err := co.addEvidence(ctx, spec, q)
	if err != nil {
		return none, err
	}
	permit, err := q.Permit(ctx, act)
	if err != nil {
		return none, err
	}
	if err := co.launcher.halt(ctx); err != nil {
		return none, err
	}
	if diverged != 0 {
		co.launcher.keepUnarchived(ctx)
		co.archive.Diverged(diverged)
	}
	return permit, nil
}

// addEvidence completes an inquiry. It stops the server only if there may be WAL to save. It returns the position at
// which the cluster's records say that the WAL has diverged, or 0.
func (co *copier) addEvidence(ctx context.Context, spec ha.RejoinSpec, q *gate.Inquiry) (diverged ha.LSN, err error) {
	state, err := co.dir.State()
	if err != nil {
		return 0, err
	}
	expendable, err := q.Inspected(gate.Contents{State: state, Unserved: co.control.unserved(ctx)})
	if err != nil || expendable {
		return 0, err
	}
	o, err := co.monitor.observeNow(ctx)
	if err != nil {
		return 0, err
	}
	if o.Streaming && o.Address == spec.Upstream.Address && !co.cfg.DCF { // the servers have compared their WAL
		q.Compared(gate.Comparison{History: history.Contained, Records: custody.Same})
		q.NothingToSave()
		return 0, nil
	}
	if err := q.CheckReadable(); err != nil {
		return 0, err
	}
	if err := co.launcher.halt(ctx); err != nil {
		return 0, err
	}
	fork, source, err := co.custodian.forkPoint(ctx, spec, &o)
	if err != nil {
		return 0, err
	}
	if source == forkRecorded {
		diverged = fork
	}
	return diverged, co.custodian.preserve(ctx, q, tailAfter(co.dir.WALPath(), &o, fork), source)
}

// tailAfter returns the WAL of an observed server beyond a fork, which is 0 if it is unknown.
func tailAfter(path string, o *ha.Observation, fork ha.LSN) savedwal.Tail {
	t := savedwal.Tail{Known: ha.SavedWAL{Timeline: o.Timeline, Fork: fork}}
	if o.Clean || (o.Answers && !o.Recovering) {
		t.Reported = o.LSN
	}
	if fork != 0 {
		t.Known.ForkTimeline = o.Timeline
	}
	if dir, err := walfile.Open(path, walfile.OpenGauss); err != nil {
		t.Known.Problem = err.Error()
	} else {
		t.Dir, t.Log = dir, dir.Log(1, nil)
	}
	return t
}

// forkSource says how a fork point was found.
type forkSource uint8

const (
	forkCompared forkSource = iota // a lower bound from a comparison of the WAL, or 0
	forkAssumed                    // the end of an upstream in the same term, with no WAL in common
	forkRecorded                   // the end of the member's term in the cluster's records
)

// forkPoint returns the position up to which the upstream has this member's WAL, or 0 if that is
// unknown. openGauss keeps no history of its terms, so only the manager knows where a term ended.
// It does not know that for another cluster, or for a DCF group, which runs its own elections.
//
// An equal term does not prove an equal history: a DCF group keeps the term of its WAL in minority mode, and a
// primary can be restored from a snapshot. The records are therefore compared.
func (cu *custodian) forkPoint(ctx context.Context, spec ha.RejoinSpec, o *ha.Observation) (fork ha.LSN, source forkSource, err error) {
	if spec.GivenUp != "" {
		return 0, forkCompared, nil
	}
	upstreamEnd, sameTerm := cu.positionInTerm(ctx, spec.Upstream, o.Timeline)
	compared := false
	if sameTerm || (cu.cfg.DCF && cu.cfg.Password != "") {
		shared, err := cu.peers.sharedEnd(ctx, spec.Upstream, cu.dir.WALPath())
		if shared != 0 || ctx.Err() != nil {
			return shared, forkCompared, ctx.Err()
		}
		compared = err == nil
		cu.log.Info("found no commit that the upstream's WAL has too", zap.String("upstream", string(spec.Upstream.Member)), zap.Error(err))
	}
	switch {
	case cu.cfg.DCF:
		fork, err = gate.GroupComparison{Complete: compared && sameTerm, Term: o.Timeline}.Fork(ctx, spec.Reviewer)
		return fork, forkCompared, err
	case sameTerm:
		return upstreamEnd, forkAssumed, nil
	case spec.Reviewer == nil, o.Timeline == 0, isAbroad(spec.Upstream):
		return 0, forkCompared, nil
	}
	fork, err = spec.Reviewer.ForkPoint(ctx, o.Timeline)
	return fork, forkRecorded, err
}

// positionInTerm returns the end of an upstream's WAL, and whether the upstream is known to be in the given term.
func (cu *custodian) positionInTerm(ctx context.Context, up ha.Upstream, term uint32) (ha.LSN, bool) {
	const timeout = 2 * time.Second
	if term == 0 || cu.cfg.Password == "" {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	p, _, err := cu.peers.askSource(ctx, up.Address)
	return p.LSN, err == nil && p.Timeline == term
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
