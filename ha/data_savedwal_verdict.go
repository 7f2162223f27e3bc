// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/internal/data/history"
)

// This file decides whether a member may discard WAL that its new primary lacks. After an ordinary failover the former
// primary has commits that no standby confirmed and no client saw, and it must rejoin by itself. The WAL does not show
// which commits were acknowledged, so the decision rests on the verdict of the election that replaced that primary.

// lossAccepted reports whether an operator began the term and accepted the resulting data loss.
func (e *TermEntry) lossAccepted() bool { return e.Forced || e.Cause == causeClusterPromoted }

// final reports whether the member reported its position as the end of its WAL.
func (v Verdict) final() bool {
	return oneOf(v.Reason, ReasonChosen, ReasonEligible, ReasonLag, ReasonBehindSeen, ReasonReserved, ReasonFailedBefore, ReasonCoolDown)
}

// promotions returns the entries of the history in which a new timeline was started.
func promotions(entries []TermEntry) []TermEntry {
	terms := slices.DeleteFunc(slices.Clone(entries), func(e TermEntry) bool { return e.precedesClusterPromotion(entries) })
	return slices.CompactFunc(terms, func(a, b TermEntry) bool { return a.Timeline == b.Timeline })
}

// precedesClusterPromotion reports whether this is a main standby's term, and the next primary came from the promotion
// of the cluster. Such a term shows a timeline of the source, and has no verdict. The promotion accepts the loss of the
// WAL that the source lacked, whether or not the main standby had changed before. The first term is kept; see overlooked.
func (e *TermEntry) precedesClusterPromotion(entries []TermEntry) bool {
	if !e.Main || e.Term == 1 {
		return false
	}
	next := slices.IndexFunc(entries, func(later TermEntry) bool { return later.Term > e.Term && !later.Main })
	return next >= 0 && entries[next].Cause == causeClusterPromoted
}

// replacingTerms returns the promotions that made the saved WAL obsolete, oldest first. The list starts
// with the first promotion after the fork and ends with the one from which the upstream descends.
// complete is true if the history covers that whole range.
func replacingTerms(entries []TermEntry, s *SavedWAL) (terms []TermEntry, complete bool) {
	fork := s.ForkTimeline
	if fork == 0 {
		fork = s.Timeline
	}
	for _, e := range promotions(entries) {
		if e.Timeline <= fork {
			continue
		}
		terms = append(terms, e)
		if e.Timeline > s.Timeline && e.Timeline >= s.NextTimeline {
			return terms, true
		}
	}
	return terms, false
}

// replacingFailovers is like replacingTerms, but omits the cluster's first promotion if the saved WAL was written
// after it. That happens if a later primary had never received the first one's timeline.
func replacingFailovers(entries []TermEntry, s *SavedWAL) (terms []TermEntry, complete bool) {
	terms, complete = replacingTerms(entries, s)
	if len(terms) < 2 || terms[0].Parent != 0 {
		return terms, complete
	}
	if first := &terms[0]; s.Timeline >= first.Timeline && s.Fork >= first.Start && s.writtenSince(entries, first) {
		return terms[1:], complete
	}
	return terms, complete
}

// writtenSince reports whether the history up to the first promotion shows the member without any of the saved WAL.
// That WAL cannot be from before the cluster's records began.
func (s *SavedWAL) writtenSince(entries []TermEntry, first *TermEntry) bool {
	// A manager that restarted between its election and the promotion records no candidates, but still its own position.
	if first.Holder == s.Member && first.LSN != 0 && first.LSN <= s.Fork {
		return true
	}
	lackedIt := func(v Verdict) bool {
		reliable := v.Timeline != 0 && (v.final() || v.Timeline < s.Timeline)
		return v.Member == s.Member && reliable && position{v.Timeline, v.LSN}.compare(position{s.ForkTimeline, s.Fork}) <= 0
	}
	return slices.ContainsFunc(entries, func(e TermEntry) bool { return e.Term <= first.Term && slices.ContainsFunc(e.Candidates, lackedIt) })
}

// holdReason returns the reason why a rejoin must wait for an operator, or "" if the member may
// discard the WAL. A rejoin must wait if the WAL may contain acknowledged transactions and no
// operator has accepted their loss.
func holdReason(entries []TermEntry, s *SavedWAL) string {
	terms, complete := replacingFailovers(entries, s)
	current := len(entries) > 0 && s.Timeline == entries[len(entries)-1].Timeline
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
		case i == 0 && !e.judged(entries, s):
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
func refutation(entries []TermEntry, s *SavedWAL) string {
	terms, _ := replacingTerms(entries, s)
	commit := s.possibleCommit()
	if len(terms) == 0 || terms[0].lossAccepted() || commit == 0 || s.Timeline != s.ForkTimeline {
		return ""
	}
	e := &terms[0]
	if s.Confirmed && !slices.ContainsFunc(terms, func(e TermEntry) bool { return e.lossAccepted() }) {
		return fmt.Sprintf("standbys had confirmed its commits, and lost them before term %d", e.Term)
	}
	lostLater := s.NextTimeline > e.Timeline && s.End <= e.Start // the upstream does not descend from this term, which had all the WAL
	if continued := e.Holder == e.predecessor() && len(e.Candidates) == 0; continued && !lostLater && e.Holder != s.Member && e.Parent == s.Timeline {
		return fmt.Sprintf("%s had lost WAL when it resumed in term %d, as after a restore from a snapshot", e.Holder, e.Term)
	}
	if e.Parent < s.Timeline && e.predecessor() != e.Former {
		return "" // the timeline's promotion was never recorded, so the predecessor may only have followed it
	}
	for _, v := range e.Candidates {
		// The saved WAL can be the predecessor's own, if another host has reported under its name. After a
		// torn write, its own WAL can also have unflushed commits beyond the end that it has reported.
		torn := v.Member == s.Member && s.Commits == CommitsUnknown
		endedEarlier := v.Timeline == s.Timeline && v.LSN < commit && !torn
		lackedTimeline := v.Timeline != 0 && v.Timeline < s.Timeline && e.Parent == s.Timeline
		if v.final() && v.Member == e.predecessor() && (endedEarlier || lackedTimeline) {
			return fmt.Sprintf("%s had lost WAL before the election of term %d, as after a restore from a snapshot", v.Member, e.Term)
		}
	}
	return ""
}

// possibleCommit returns the end of the first saved commit, or 0. WAL that cannot be read counts as one commit.
func (s *SavedWAL) possibleCommit() LSN {
	if s.FirstCommit == 0 && s.Commits == CommitsUnknown && s.Fork != 0 && s.End > s.Fork {
		return s.End
	}
	return s.FirstCommit
}

// overlooked returns why no election can have considered the saved commits, or "". With any
// settings, commits are discarded only if a failover has replaced their timeline, or an operator has
// accepted the loss. The first term is no failover, because it need not wait for the other members.
func overlooked(entries []TermEntry, s *SavedWAL) string {
	if s.Commits == 0 || len(entries) == 0 {
		return ""
	}
	terms, _ := replacingFailovers(entries, s)
	if why := writtenAfterConsent(terms, s); why != "" {
		return why
	}
	last := &entries[len(entries)-1]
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

// stillHeld returns why WAL that was held in the given term stays held, or "". The term is 0 if it was
// not held. The members' saved history may explain the WAL later, but a later promotion does not: its
// election ignored the held member. Neither does the removal of the WAL that showed the commits.
func stillHeld(entries []TermEntry, heldIn Term, s *SavedWAL) string {
	later := slices.DeleteFunc(promotions(entries), func(e TermEntry) bool { return e.Term <= heldIn })
	reviewable := len(later) == 0 && s.Commits != CommitsUnknown
	if heldIn == 0 || s.Commits == 0 || reviewable || slices.ContainsFunc(later, func(e TermEntry) bool { return e.lossAccepted() }) {
		return ""
	}
	return fmt.Sprintf("it has waited for that decision since term %d", heldIn)
}

// clockTolerance is the difference between two hosts' clocks that causes no needless hold.
const clockTolerance = int64(time.Second)

// writtenAfterConsent returns why a forced failover among terms does not cover the saved commits, or
// "". An operator accepts the loss of the writes that exist at that time. A primary that is cut off
// with its standbys keeps acknowledging writes, and hosts that return with the old store can elect
// another primary. The two sides share no records then, so only the wall clock shows the order.
func writtenAfterConsent(terms []TermEntry, s *SavedWAL) string {
	if len(terms) == 0 {
		return ""
	}
	forced := &terms[len(terms)-1]
	if !forced.lossAccepted() || forced.Timeline <= s.Timeline || forced.Term == 1 {
		return ""
	}
	switch own := slices.IndexFunc(terms, func(e TermEntry) bool { return e.Timeline == s.Timeline }); {
	case s.LastConfirmed > forced.Wall+clockTolerance:
		return fmt.Sprintf("standbys confirmed its commits after the forced failover of term %d", forced.Term)
	case own >= 0 && terms[own].Wall > forced.Wall+clockTolerance:
		return fmt.Sprintf("%s began term %d after the forced failover of term %d", terms[own].Holder, terms[own].Term, forced.Term)
	}
	return ""
}

// judged reports whether this term's election assessed data loss on the timeline where the saved
// WAL diverged. It returns false for the first term in a new store, which has no information about
// earlier terms. It also returns false if the primary merely continued a term that the history lacks,
// because the new term inherits the timeline but not the assessment.
func (e *TermEntry) judged(entries []TermEntry, s *SavedWAL) bool {
	if e.Parent == 0 || e.Parent > max(s.ForkTimeline, s.Timeline) {
		return false
	}
	if e.mayInheritTimeline() {
		i := slices.IndexFunc(entries, func(other TermEntry) bool { return other.Term == e.Term })
		return i > 0 && entries[i-1].Holder == e.Holder && entries[i-1].Timeline == e.Parent
	}
	return len(e.Candidates) > 0 || entries[0].Term < e.Term
}

// mayInheritTimeline reports whether the primary succeeded itself, and no election shows it on an older timeline.
func (e *TermEntry) mayInheritTimeline() bool {
	wasOlder := func(v Verdict) bool { return v.Member == e.Holder && v.Timeline != 0 && v.Timeline < e.Timeline }
	return e.Holder == e.predecessor() && !slices.ContainsFunc(e.Candidates, wasOlder)
}

// electedWith reports whether this term's primary is missing a saved commit even though the WAL
// position it reported in the election included that commit.
func (e *TermEntry) electedWith(s *SavedWAL) bool {
	otherBranch := s.NextTimeline != 0 && e.Timeline != s.NextTimeline // the upstream does not descend from this term
	leftEarlier := s.Timeline != s.ForkTimeline && s.Fork < e.Start    // the commit is on the member's own timeline
	if otherBranch || leftEarlier {
		return false
	}
	return s.FirstCommit != 0 && slices.ContainsFunc(e.Candidates, func(v Verdict) bool {
		return v.Member == e.Holder && v.Timeline == s.ForkTimeline && s.FirstCommit <= v.LSN
	})
}

// forkPoint returns the position at which the newest term's WAL branches off the given timeline. It
// returns 0 if the history does not prove that the term descends from that timeline.
func forkPoint(entries []TermEntry, timeline uint32) LSN {
	terms, complete := replacingTerms(entries, &SavedWAL{Timeline: timeline})
	if !complete || terms[0].Parent != timeline {
		return 0
	}
	newest := history.At(timeline, history.Open)
	for _, e := range entries {
		if e.Term >= terms[0].Term { // a later forced failover may have branched off at an earlier position
			newest = newest.Branch(e.Timeline, e.Start)
		}
	}
	return history.Compare(history.At(timeline, history.Open), newest).End
}
