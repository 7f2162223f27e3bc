// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/savedwal"
)

// noteConfirmed records in the background what a primary's standbys have confirmed.
func (cu *custodian) noteConfirmed(o *ha.Observation) {
	cu.confirmations.Note(o, &cu.gate.Ledger, cu.inBackground)
}

// reportDoubts adds the gate's verdicts to an observation.
func (cu *custodian) reportDoubts(o *ha.Observation) {
	switch {
	case o.Data != ha.DataPresent:
	case o.Writable, o.Streaming && !cu.cfg.DCF: // the cluster has continued from this member's WAL
		if err := cu.gate.Clear(custody.Contained); err != nil {
			cu.log.Warn("cannot remove the marker of a held rejoin", zap.Error(err))
		}
	default:
		cu.gate.Report(cu.gate.Marks(), o)
	}
}

// preserve saves the WAL of a stopped server, and adds it to an inquiry. The server cannot tell a member that is too
// far behind from one side of a fork in the same term, so the WAL before the fork is checked too, and its newest
// segments are kept, even if an operator has requested the copy.
func (cu *custodian) preserve(ctx context.Context, q *gate.Inquiry, t savedwal.Tail, source forkSource) error {
	q.Compared(gate.Comparison{Records: custody.Absent})
	held, _ := cu.gate.HeldWAL() // the inquiry reports an unreadable note
	t, err := t.WithHeldFork(ctx, held)
	if err != nil {
		return err
	}
	if err := cu.saved.Preserve(ctx, t, q); err != nil {
		return err
	}
	hasWAL := t.Dir != nil && len(t.Log.Segments) > 0
	if q.NeedsTraces() {
		var traces gate.Traces
		if hasWAL {
			traces = gate.Traces{Timeline: t.Known.Timeline, LastCommit: t.LastCommit}
		}
		if err := q.Traced(ctx, traces); err != nil {
			return err
		}
	}
	behind := t.Reported != 0 && t.Reported <= t.Known.Fork
	if !hasWAL || (!behind && source != forkAssumed) {
		return nil
	}
	t.Known.Fork, t.Known.ForkTimeline = 0, 0
	return cu.saved.KeepUncompared(ctx, t)
}
