// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// The servers of a DCF group never compare their WAL (dcf_callbackfuncs.cpp checks only the version, the system
// identifier and the timeline), and no election changes the term in it. Neither contact with the leader nor an equal
// term therefore proves that the leader has a member's WAL.

// GroupComparison is the result of comparing the WAL records of a member of a DCF group with its leader's.
type GroupComparison struct {
	Shared ha.LSN // the end of the WAL that both have, or 0 if no commit was found in both
	// Complete is true if the leader has answered every request, and its WAL has the same term.
	Complete bool
	Term     uint32
}

// Fork returns the position up to which the leader has the member's WAL, or 0 if that is unknown. A leader has usually
// removed the WAL of a member that is far behind. The manager then tells whether the group's history allows a fork.
func (c GroupComparison) Fork(ctx context.Context, manager ha.WALReviewer) (ha.LSN, error) {
	if c.Shared != 0 || !c.Complete || manager == nil {
		return c.Shared, nil
	}
	return manager.ForkPoint(ctx, c.Term)
}

// CheckGroupStart returns [ha.ErrNeedsRejoin] if a server must not join its group. A restarted node lets the leader
// replace the end of its log, even entries that it has applied (dcf_replication.cpp: UpdateRecordIdxState), and the
// leader's WAL would then overwrite its own. Without a comparison, only an earlier hold prevents the start, because
// the group may need the node to elect a leader.
func (g *Gate) CheckGroupStart(records custody.Records) error {
	if records == custody.Same {
		return g.Clear(custody.Contained)
	}
	var f custody.Facts
	f.Set(custody.Forked, records == custody.Different)
	f.Set(custody.Held, g.Marks().Doubts.Has(anyHold))
	if err := custody.Judge(custody.Stream, f).Err(); err != nil {
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, err)
	}
	return nil
}
