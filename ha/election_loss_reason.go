// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
)

// LossReason is a stable code that says why an election could not prove a promotion lossless, such as
// "asynchronous" or "unconfirmed-commits". Later releases may add codes.
type LossReason string

const (
	lossAsynchronous LossReason = "asynchronous"
	lossDegraded     LossReason = "degraded"
	lossUnconfirmed  LossReason = "unconfirmed-commits"
	lossUnseen       LossReason = "members-missing"
	lossBehind       LossReason = "behind"
	lossTimeline     LossReason = "unknown-timeline"
	lossShort        LossReason = "lost-wal"
	lossRecovery     LossReason = "store-recovery"
	lossArchive      LossReason = "archive-only"
	lossRefuted      LossReason = "refuted"
)

var lossReasonTexts = map[LossReason]string{ // read-only
	lossAsynchronous: "replication was asynchronous",
	lossDegraded:     "the former primary was degraded, and committed without a standby",
	lossUnconfirmed:  "some commits did not have to wait for a standby, as with synchronous_commit = off for a role or database",
	lossUnseen:       "too few synchronous standbys reported their WAL position",
	lossBehind:       "the new primary lacked WAL that other members had",
	lossTimeline:     "the new primary's timeline was not known to be the cluster's",
	lossShort:        "the new primary had lost WAL in a restart",
	lossRecovery:     "the store had lost its records",
	lossArchive:      "the end of the new primary's WAL came from the archive, and no standby had received it",
	lossRefuted:      "a member later showed commits that contradict the positions in the election",
}

// Description returns the reason as a clause for operators, or the code if this release does not know it.
func (r LossReason) Description() string { return cmp.Or(lossReasonTexts[r], string(r)) }

// lossOf returns what the promotion of a member loses. The reason is empty if it loses nothing.
func (e elector) lossOf(m *Member) (Loss, LossReason) {
	c := e.c
	s := &m.Status
	loss := JudgeLoss(e.lossInput(m.Name))
	unknown := Loss{Bytes: loss.Bytes}
	switch {
	case s.Short != 0 && confirming(c.Rules): // only a forced failover chooses such a member
		return Loss{Bytes: max(loss.Bytes, s.Applied.Behind(s.Short))}, lossShort
	case onForeignTimeline(c, m), c.unknownTimeline(s.SystemID, s.Timeline): // its WAL may have diverged, even if it is long enough
		return unknown, lossTimeline
	case c.lossUnproven(m):
		return unknown, lossRecovery
	case e.onlyArchiveHad(m):
		return unknown, lossArchive
	case m.position().compare(confirmedEnd(c.Rules)) < 0:
		return unknown, lossBehind
	case loss.Kind == LossSafe && confirming(c.Rules) && m.position().compare(c.confirmedFloor()) < 0:
		return unknown, lossBehind // the members that prove it were restored from snapshots
	case loss.Kind == LossSafe:
		return loss, ""
	case markedDegraded(c.Rules):
		return loss, lossDegraded
	case !confirming(c.Rules), e.set.Durability.K == 0 && asynchronous(c.Rules):
		return loss, lossAsynchronous
	case asynchronous(c.Rules):
		return loss, lossUnconfirmed
	case loss.Kind == LossUpTo:
		return loss, lossBehind
	}
	return loss, lossUnseen
}

// settled reports whether the former primary has since shown that this term lacks none of its commits. That
// settles the loss only if the election lacked nothing but the end of that member's WAL.
func (e *TermEntry) settled() bool {
	if !oneOf(e.LossReason, lossAsynchronous, lossDegraded, lossUnconfirmed, lossUnseen) || e.Former != e.predecessor() {
		return false
	}
	if e.Elected != 0 { // a DCF leader writes a commit to its WAL only after the majority has it
		return false
	}
	had := e.Start // WAL that ends earlier was restored or damaged, and proves nothing
	for _, v := range e.Candidates {
		if v.Timeline == e.Parent {
			had = max(had, v.LSN)
		}
	}
	complete := func(s SavedWAL) bool { return s.Member == e.Former && s.Timeline == e.Parent && s.End >= had }
	hasCommits := func(s SavedWAL) bool { return s.Commits != 0 }
	return slices.ContainsFunc(e.SavedWAL, complete) && !slices.ContainsFunc(e.SavedWAL, hasCommits)
}
