// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"cmp"
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// LowerFork moves the fork that the histories show back to one that they do not show, so that all WAL that the
// upstream may lack is saved.
func (q *Inquiry) LowerFork(ctx context.Context, known *ha.SavedWAL) error {
	if q.spec.Evidence != nil && q.spec.Copy {
		hidden, err := q.spec.Evidence.HiddenFork(ctx, known.Timeline)
		if err != nil {
			return err
		}
		if hidden != 0 && hidden < known.Fork {
			known.Fork, known.Problem = hidden, "both sides of a fork used this timeline, so the primary may have these transactions"
		}
	}
	if q.fork != 0 {
		known.Fork = min(cmp.Or(known.Fork, q.fork), q.fork)
	}
	return nil
}

// MarkConfirmed records in saved whether standbys have confirmed any of its commits, or WAL that cannot be read. For a
// commit, it returns the confirmed position, and the caller sets LastConfirmed from the last commit up to there.
// The system identifier is "" if unknown.
func (q *Inquiry) MarkConfirmed(saved *ha.SavedWAL, systemID string) ha.LSN {
	c, _ := q.gate.Confirmed() // Review reports an unreadable note
	if c.Timeline != saved.Timeline || (systemID != "" && c.SystemID != systemID) {
		return 0
	}
	if saved.Commits == ha.CommitsUnknown && c.LSN > saved.Fork {
		saved.LastConfirmed = c.Wall // the WAL that cannot be read may have a commit up to that time
		saved.Confirmed = saved.Fork != 0
	}
	if saved.FirstCommit == 0 || saved.FirstCommit > c.LSN {
		return 0
	}
	saved.Confirmed = true
	return c.LSN
}

// NothingToSave records that the member has no WAL beyond the fork.
func (q *Inquiry) NothingToSave() { q.facts.Set(custody.Commits, false) }

// Review submits saved WAL to the manager, and records its verdict for Permit. It returns an error if there is no
// verdict. The manager learns whether the same WAL was held before, because a later failover can make that WAL look
// like the ordinary loss of a former primary.
func (q *Inquiry) Review(ctx context.Context, saved ha.SavedWAL) error {
	if q.spec.Reviewer == nil {
		q.facts.Set(custody.Commits, false)
		return nil
	}
	held, heldErr := q.gate.HeldWAL()
	if held.Timeline == saved.Timeline && held.End == saved.End {
		saved.Term = ha.Term(held.Term)
	}
	if _, err := q.gate.Confirmed(); saved.Commits != 0 {
		q.unreadableNote = cmp.Or(q.unreadableNote, heldErr, err)
	}
	q.review = q.spec.Reviewer.Review(ctx, saved)
	q.facts.Set(custody.Commits, q.review != nil)
	switch {
	case q.review != nil && !errors.Is(q.review, ha.ErrDataAtRisk):
		return q.review
	case heldErr != nil: // replacing the note would end that doubt
	case q.review == nil:
		return q.gate.ForgetHeldWAL()
	case saved.Term == 0:
		q.review = errors.Join(q.review, q.gate.NoteHeldWAL(custody.HeldWAL{Term: uint64(q.spec.Term), Timeline: saved.Timeline, End: saved.End, Fork: saved.Fork}))
	}
	return nil
}
