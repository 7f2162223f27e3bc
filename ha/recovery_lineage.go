// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Hosts that are restored from snapshots reuse terms, timelines and revisions of the store, so none
// of these numbers shows that one copy of the records descends from another. The lineage does. It
// lists the points at which a primary began to write WAL. Comparing two lineages shows where two
// copies of the records parted, and whether one of them confirms writes that the other lacks.

// keptSpans is the length of a lineage. Records that are further apart cannot be compared.
const keptSpans = 16

// span is the WAL that was written after one promotion, or after one start of a stopped primary.
type span struct {
	term     Term
	holder   MemberID
	wall     int64 // when the term began; distinguishes two terms with the same number
	timeline uint32
	start    LSN  // the primary had no WAL beyond this position when the span began
	lossless bool // the primary claimed to have every acknowledged write of the previous span
	previous LSN  // how far the previous span was confirmed when this one began
}

const spanFormat = "%d %s %x %d %x %t %x"

// lineage is a list of spans, oldest first. Its text is stored in Reign.Lineage.
type lineage []span

// parseLineage returns nil for text that it cannot read. An unknown lineage proves nothing.
func parseLineage(text string) lineage {
	var l lineage
	for item := range strings.SplitSeq(text, ";") {
		var s span
		if _, err := fmt.Sscanf(item, spanFormat, &s.term, &s.holder, &s.wall, &s.timeline, &s.start, &s.lossless, &s.previous); err != nil {
			return nil
		}
		l = append(l, s)
	}
	return l
}

func (l lineage) String() string {
	items := make([]string, len(l))
	for i, s := range l {
		items[i] = fmt.Sprintf(spanFormat, uint64(s.term), string(s.holder), s.wall, s.timeline, uint64(s.start), s.lossless, uint64(s.previous))
	}
	return strings.Join(items, ";")
}

// since returns the spans of both lineages from the last one that they share, or nil if they share
// none.
func (l lineage) since(other lineage) (mine, theirs lineage) {
	for i := len(l) - 1; i >= 0; i-- {
		if j := slices.Index(other, l[i]); j >= 0 {
			return l[i:], other[j:]
		}
	}
	return nil, nil
}

// extendLineage adds a span to r if its term began one. It is called before r records the server's
// timeline.
func (sr *storeRecovery) extendLineage(r *Reign) {
	l, o, took := parseLineage(r.Lineage), &sr.in.View.Obs, &sr.lock.history
	if !sr.in.Self.CanSave || (len(l) > 0 && l[len(l)-1].term == r.Term) {
		return
	}
	next := span{term: r.Term, holder: r.Holder, wall: r.Wall, timeline: o.Timeline, lossless: r.Loss.Kind == LossSafe}
	switch {
	case r.Timeline != o.Timeline:
		next.start = max(sr.promotion.startLSN, cmp.Or(o.TimelineStart, o.LSN))
		// After a promotion that was never recorded, the election did not judge the previous span.
		judged := slices.ContainsFunc(took.Table, func(v Verdict) bool { return v.Member == r.Holder && v.Timeline <= r.Timeline })
		next.lossless = next.lossless && judged
	case took.Stopped:
		next.start = o.LSN
	case len(l) == 0:
		next.start = r.Start
	default:
		return
	}
	next.previous = r.Confirmed
	r.Lineage = append(l[max(0, len(l)-keptSpans+1):], next).String()
}

// confirmed returns the position on the latest timeline up to which the statuses show enough
// standbys with the WAL to acknowledge a write. Every lossless election chooses a member that has
// this position. It counts replayed WAL, because received WAL can end in an incomplete record that a
// restart discards.
func (c *Cluster) confirmed() LSN {
	if !c.Reign.Promoted {
		return c.Reign.Confirmed // since the election, standbys may have received WAL that no client saw
	}
	var bounds []LSN
	primary := c.Reign.Holder
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Primary == primary {
			bounds = append(bounds, c.replayedUnder(r))
		}
	}
	if len(c.Rules) == 0 {
		return c.replayedUnder(&SyncRule{Primary: primary})
	}
	if len(bounds) == 0 {
		return 0
	}
	return slices.Min(bounds) // only one of the rules is in effect
}

// replayedUnder returns the position that K members of a rule have replayed. For an asynchronous rule
// any standby counts.
func (c *Cluster) replayedUnder(r *SyncRule) LSN {
	var positions []LSN
	for i := range c.Members {
		m := &c.Members[i]
		counts := m.Name != r.Primary && (r.K == 0 || slices.Contains(r.Members, m.Name))
		if at := c.replayed(m); counts && at.timeline == c.Reign.Timeline {
			positions = append(positions, at.lsn)
		}
	}
	slices.Sort(positions)
	if k := max(r.K, 1); len(positions) >= k {
		return positions[len(positions)-k]
	}
	return 0
}

// confirmedIn returns how far the records confirm span i of l, which ends like their own lineage.
// It returns 0 if they confirm no WAL that was written in that span.
func (c *Cluster) confirmedIn(l lineage, i int) LSN {
	at := LSN(0)
	if i+1 < len(l) {
		at = l[i+1].previous
	} else if l[i].timeline == c.Reign.Timeline {
		at = c.confirmed()
	}
	if at <= l[i].start {
		return 0
	}
	return at
}

// confirmedInShared is like confirmedIn for the first span of l, which another copy of the records
// has too. A refilled store combines a saved term with statuses that may be much newer. Those can
// show WAL of a span that the term does not list, so only the saved position counts.
func (c *Cluster) confirmedInShared(l lineage) LSN {
	if !c.recovering() || len(l) > 1 {
		return c.confirmedIn(l, 0)
	}
	if r := &c.Reign; l[0].timeline == r.Timeline && r.Confirmed > l[0].start {
		return r.Confirmed
	}
	return 0
}

// confirmedFloor returns the position that a member needs to have every write that the records
// confirm. It ignores writes from before a failover that may have lost them.
func (c *Cluster) confirmedFloor() position {
	l := parseLineage(c.Reign.Lineage)
	for i := len(l) - 1; i >= 0; i-- {
		if at := c.confirmedIn(l, i); at != 0 {
			return position{l[i].timeline, at}
		}
		if !l[i].lossless {
			break
		}
	}
	return position{}
}

// conflict describes two copies of the records of which neither contains the other.
type conflict struct {
	found bool
	// acknowledged is true if the store's side may hold acknowledged writes that the other lacks.
	acknowledged bool
	// sameTimeline is true if both sides wrote different WAL under one timeline history.
	sameTimeline bool
}

// conflictWith compares the store's records with a copy that a member saved or read earlier.
func (c *Cluster) conflictWith(saved *Cluster) conflict {
	if c.Reign.Lineage == saved.Reign.Lineage || c.Identity.SystemID != saved.Identity.SystemID {
		return conflict{}
	}
	obsolete := saved.Reign.Term < c.Recovery.Settled || c.Reign.Term < saved.Recovery.Settled
	if obsolete || !c.numbered() || !saved.numbered() {
		return conflict{}
	}
	stored, kept := parseLineage(c.Reign.Lineage).since(parseLineage(saved.Reign.Lineage))
	if stored == nil {
		return conflict{}
	}
	// A side is refuted if it claims to have all writes of the shared span, and the other side
	// confirms WAL that it lacks.
	refuted := func(l lineage, confirmed LSN) bool { return len(l) > 1 && l[1].lossless && confirmed > l[1].start }
	storeRefuted, savedRefuted := refuted(stored, saved.confirmedInShared(kept)), refuted(kept, c.confirmedInShared(stored))
	parted := len(stored) > 1 && len(kept) > 1
	if !parted && !storeRefuted && !savedRefuted {
		return conflict{}
	}
	out := conflict{found: true, acknowledged: savedRefuted}
	for i := 1; i < len(stored); i++ {
		out.acknowledged = out.acknowledged || c.confirmedIn(stored, i) != 0
	}
	resumes := func(l lineage) bool { return l[1].timeline == l[0].timeline }
	twins := parted && stored[1].timeline == kept[1].timeline && (resumes(stored) || stored[1].start == kept[1].start)
	overwrites := (storeRefuted && resumes(stored)) || (savedRefuted && resumes(kept))
	out.sameTimeline = twins || overwrites
	return out
}
