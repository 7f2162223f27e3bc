// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
)

// This file decides whether a member may discard WAL that its new primary lacks. After an ordinary
// failover the former primary has commits that no standby confirmed and no client saw, and it must
// rejoin by itself. The WAL does not show which commits were acknowledged, so the decision rests on
// the verdict of the election that replaced that primary.

// HoldMemory is the state that a manager keeps while a rejoin is waiting for an operator.
type HoldMemory struct {
	Held bool `json:"held,omitempty"`
	// Basis is the revision that the term and settings records had when the last rejoin started.
	Basis int64 `json:"basis,omitempty"`
	// Refusals counts the refused attempts to rejoin. The rejoin is retried at growing intervals,
	// because the missing history may have been restored in the meantime.
	Refusals int     `json:"refusals,omitempty"`
	RetryAt  Instant `json:"retryAt,omitempty"`
}

// protectsCommits reports whether a rejoin must preserve acknowledged transactions. That is the
// case if the settings guarantee no data loss, and no operator has requested a new copy.
// Replication from another cluster is always asynchronous. A change of the settings concerns future
// writes, so it does not release a rejoin that is already held.
func (rj *rejoiner) protectsCommits() bool {
	promised := rj.set.Arbitration.managersElect() && rj.set.Durability.K > 0
	return (promised || rj.hold.Held) && !rj.isStandbyCluster() && !rj.job.Copying
}

// holdBasis returns a value that changes whenever a new review of the saved WAL could have a
// different result.
func (rj *rejoiner) holdBasis() int64 { return int64(max(rj.c.ReignRev, rj.c.SettingsRev)) }

// held reports whether the member should postpone its rejoin, because the last attempt was
// refused and a retry now would be refused too.
func (rj *rejoiner) held(reinitDue bool) bool {
	h := &rj.hold
	return h.Held && h.Basis == rj.holdBasis() && !reinitDue && !rj.reached(h.RetryAt)
}

// absorbHold handles the outcome of a rejoin. It raises an alarm if the rejoin was refused to
// protect committed transactions, and schedules a retry.
func (rj *rejoiner) absorbHold(o *Outcome) {
	h := &rj.hold
	if h.Held = o.Fault == FaultDataAtRisk; h.Held {
		h.RetryAt, h.Refusals = rj.now.Add(rj.set.RejoinAfter<<min(h.Refusals, 8)), h.Refusals+1
		rj.clearProblem() // the alarm already reports the problem
		rj.warnings.warn(AlarmRejoinHeld, o.Detail)
	}
}

// learnHold clears the alarm about a refused rejoin once the data has been replaced or the member
// no longer needs to rejoin.
func (rj *rejoiner) learnHold() {
	o := &rj.in.View.Obs
	resolved := rj.server.fresh() && (o.Data != DataPresent || o.Streaming || o.Writable)
	if resolved || rj.job.Copying || rj.done {
		rj.hold = HoldMemory{Basis: rj.hold.Basis}
		rj.warnings.warn(AlarmRejoinHeld, "")
	}
}

// promotions returns the entries of history in which a new timeline was started.
func promotions(history []TermEntry) []TermEntry {
	return slices.CompactFunc(slices.Clone(history), func(a, b TermEntry) bool { return a.Timeline == b.Timeline })
}

// replacing returns the promotions that made the saved WAL obsolete, oldest first. The list starts
// with the first promotion after the fork and ends with the one from which the upstream descends.
// complete is true if the history covers that whole range.
func replacing(history []TermEntry, s *SavedWAL) (terms []TermEntry, complete bool) {
	fork := s.ForkTimeline
	if fork == 0 {
		fork = s.Timeline
	}
	for _, e := range promotions(history) {
		if e.Timeline <= fork {
			continue
		}
		if terms = append(terms, e); e.Timeline > s.Timeline && e.Timeline >= s.NextTimeline {
			return terms, true
		}
	}
	return terms, false
}

// lossAccepted reports whether an operator began a term and accepted the resulting data loss.
func (e *TermEntry) lossAccepted() bool { return e.Forced || e.Cause == causeClusterPromoted }

// holdReason returns the reason why a rejoin must wait for an operator, or "" if the member may
// discard the WAL. A rejoin must wait if the WAL may contain acknowledged transactions and no
// operator has accepted their loss.
func holdReason(history []TermEntry, s *SavedWAL) string {
	terms, complete := replacing(history, s)
	current := len(history) > 0 && s.Timeline == history[len(history)-1].Timeline
	ahead := s.Commits > 0 || (s.Fork != 0 && s.End > s.Fork)
	switch {
	case s.Commits == 0:
		return ""
	case current && !ahead:
		return "" // the WAL is unreadable, but no promotion has made it obsolete
	case !complete && (len(terms) == 0 || !terms[len(terms)-1].lossAccepted()):
		return "the history has no failover that replaced its timeline"
	}
	for i := range terms {
		e := &terms[i]
		switch {
		case e.lossAccepted():
		case e.Timeline <= s.Timeline && terms[len(terms)-1].lossAccepted(): // the member's own side, which an operator has discarded
		case e.Loss.Kind != LossSafe:
			return fmt.Sprintf("the failover of term %d is not proven lossless", e.Term)
		case i == 0 && !e.judged(history, s):
			return fmt.Sprintf("the history does not show what term %d was based on", e.Term)
		case e.electedWith(s):
			return fmt.Sprintf("%s won term %d with more WAL than it was promoted with", e.Holder, e.Term)
		}
	}
	return ""
}

// refutation returns how the saved WAL disproves the election that replaced its timeline, or "". A
// standby receives only WAL that its primary has flushed. If it has a commit beyond the end that the
// primary reported, the primary's data was restored or damaged, and its report proves nothing.
func refutation(history []TermEntry, s *SavedWAL) string {
	terms, _ := replacing(history, s)
	if len(terms) == 0 || terms[0].lossAccepted() || s.FirstCommit == 0 || s.Timeline != s.ForkTimeline {
		return ""
	}
	e := &terms[0]
	if s.Confirmed && !slices.ContainsFunc(terms, func(e TermEntry) bool { return e.lossAccepted() }) {
		return fmt.Sprintf("standbys had confirmed its commits, and lost them before term %d", e.Term)
	}
	if continued := e.Holder == e.predecessor() && len(e.Candidates) == 0; continued && e.Holder != s.Member && e.Parent == s.Timeline {
		return fmt.Sprintf("%s had lost WAL when it resumed in term %d, as after a restore from a snapshot", e.Holder, e.Term)
	}
	for _, v := range e.Candidates {
		final := oneOf(v.Reason, ReasonChosen, ReasonEligible, ReasonLag, ReasonBehindSeen, ReasonReserved, ReasonFailedBefore, ReasonCoolDown)
		wrote := v.Member == e.predecessor() && v.Member != s.Member && v.Timeline == s.Timeline
		if final && wrote && v.LSN < s.FirstCommit {
			return fmt.Sprintf("%s had lost WAL before the election of term %d, as after a restore from a snapshot", v.Member, e.Term)
		}
	}
	return ""
}

// overlooked returns why no election can have considered the saved commits, or "". With any
// settings, commits are discarded only if a failover has replaced their timeline, or an operator has
// accepted the loss. The first term is no failover, because it need not wait for the other members.
func overlooked(history []TermEntry, s *SavedWAL) string {
	if s.Commits == 0 || len(history) == 0 {
		return ""
	}
	terms, _ := replacing(history, s)
	last := &history[len(history)-1]
	notReplaced := s.Timeline > last.Timeline || (s.Timeline == last.Timeline && s.Commits != CommitsUnknown)
	switch {
	case len(terms) > 0 && terms[0].lossAccepted():
	case len(terms) > 0 && terms[0].Term == 1:
		return fmt.Sprintf("%s became the first primary, and its data was never compared with this member's", terms[0].Holder)
	case notReplaced && !last.lossAccepted():
		return "the history has no failover that replaced its timeline"
	}
	return ""
}

// heldBack reports whether a member keeps data that diverged from the primary's on another timeline.
// A forced failover can choose that data, and the other members can then be rewound to it.
func (m *Member) heldBack(c *Cluster) bool {
	return m.Status.holdsRejoin() && m.Status.State == StateRebuilding && m.Status.Timeline != c.Reign.Timeline
}

func (s *MemberStatus) holdsRejoin() bool {
	_, held := s.Warnings.Get(AlarmRejoinHeld)
	return held
}

// judged reports whether this term's election assessed data loss on the timeline where the saved
// WAL diverged. It returns false for the first term in a new store, which has no information about
// earlier terms. It also returns false if the primary merely continued from its previous term,
// because the new term inherits the timeline but not the assessment.
func (e *TermEntry) judged(history []TermEntry, s *SavedWAL) bool {
	if e.Parent == 0 || e.Parent > max(s.ForkTimeline, s.Timeline) {
		return false
	}
	return len(e.Candidates) > 0 || history[0].Term < e.Term
}

// electedWith reports whether this term's primary is missing a saved commit even though the WAL
// position it reported in the election included that commit.
func (e *TermEntry) electedWith(s *SavedWAL) bool {
	return s.FirstCommit != 0 && slices.ContainsFunc(e.Candidates, func(v Verdict) bool {
		return v.Member == e.Holder && v.Timeline == s.ForkTimeline && s.FirstCommit <= v.LSN
	})
}

// forkPoint returns the position at which the newest term's WAL branches off the given timeline. It
// returns 0 if the history does not prove that the term descends from that timeline.
func forkPoint(history []TermEntry, timeline uint32) LSN {
	terms, complete := replacing(history, &SavedWAL{Timeline: timeline})
	if !complete || terms[0].Parent != timeline {
		return 0
	}
	fork := terms[0].Start
	for _, e := range history {
		if e.Term > terms[0].Term { // a later forced failover may have branched off at an earlier position
			fork = min(fork, e.Start)
		}
	}
	return fork
}
