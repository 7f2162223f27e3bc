// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// This file keeps the journal of shadow mode: what this manager would do, and what the other HA tool does.

// reportIntent updates the journal with the action that this node would take. Because servers pass
// through transient states, an action is recorded only after it has been pending for one heartbeat
// interval. A promotion is recorded immediately.
func (d shadowArbiter) reportIntent(s *Shadow, now Would, because *Record) {
	r := &s.Record
	if r.Would != now {
		if s.Told {
			s.endEntry(ShadowWould, d.in.View.Wall)
		}
		r.Would = now
		r.Since = d.in.View.Wall
		s.Since = d.now
		s.Told = false
	}
	if now.Kind == WouldNothing || s.Told {
		return
	}
	if tell := s.Since.Add(d.set.Heartbeat); now.Kind != WouldPromote && d.now < tell {
		d.wakeAt(tell)
		return
	}
	e := ShadowEntry{Kind: ShadowWould, Wall: r.Since, Would: now, Why: because.Decision.Why}
	if x := because.Decision.Election; x != nil {
		e.Verdicts, e.Loss = recorded(x.Verdicts), x.Loss
	}
	d.enterJournal(s, e)
	s.Told, d.would = true, because
}

func (d shadowArbiter) enterJournal(s *Shadow, e ShadowEntry) {
	e.By = d.in.Self.Name
	if e.Wall == 0 {
		e.Wall = d.in.View.Wall
	}
	old := s.Record.Entries
	old = old[max(0, len(old)-KeptShadowEntries+1):]
	s.Record.Entries = append(append(make([]ShadowEntry, 0, len(old)+1), old...), e)
}

// endEntry sets the end time of the latest journal entry of kind k.
func (s *Shadow) endEntry(k ShadowKind, wall int64) {
	s.Record.Entries = slices.Clone(s.Record.Entries)
	for i := len(s.Record.Entries) - 1; i >= 0; i-- {
		if e := &s.Record.Entries[i]; e.Kind == k {
			e.End = max(wall, e.Wall)
			return
		}
	}
}

// compare records what the current HA tool does, together with the promotion that these managers
// would have started.
func (d shadowArbiter) compare(s *Shadow) {
	p := primaryOf(d.c)
	if p == nil {
		return
	}
	d.noteDue(s, p)
	switch led := p.Status.Timeline; {
	case !leads(p):
	case s.Primary == "":
		s.Primary, s.Timeline = p.Name, led
	case s.Primary != p.Name || s.Timeline != led, d.isBack(s, p):
		e := ShadowEntry{Kind: ShadowChanged, From: s.Primary, To: p.Name, Timeline: led, Would: s.Due}
		if s.Primary == p.Name {
			e.Kind = ShadowBack
		}
		if s.Due.Kind != WouldNothing {
			e.After = d.now.Sub(s.DueAt)
		}
		if s.Timeline == led && s.Primary != p.Name && p.Shadow.Storage == nil {
			e.Would, e.After = Would{}, 0 // both primaries used one timeline, so the simulated promotion is not comparable
		}
		d.enterJournal(s, e)
		s.Primary = p.Name
		s.Timeline = led
		s.Due = Would{}
		s.DueAt = 0
		s.DueRev = 0
	}
	d.noteSplit(s, p)
}

// isBack reports whether the primary has recovered after another member's promotion became due. Two
// conditions must hold. First, no member still intends to promote itself. Second, the primary has
// since published a status or kept its session for a TTL.
func (d shadowArbiter) isBack(s *Shadow, p *Member) bool {
	if s.Due.Kind == WouldNothing || s.Primary != p.Name || d.due(s, p).Kind != WouldNothing {
		return false
	}
	return d.reached(s.DueAt.Add(d.set.TTL)) || p.StatusRev > s.DueRev
}

// noteDue records the first promotion that any node would have started since the primary was last
// seen.
func (d shadowArbiter) noteDue(s *Shadow, p *Member) {
	if s.Due.Kind != WouldNothing {
		return
	}
	if due := d.due(s, p); due.Kind == WouldPromote {
		s.Due = due
		s.DueAt = d.now
		s.DueRev = p.StatusRev
	}
}

// due returns the promotion that this or another node would start now to replace primary p, if
// there is one.
func (d shadowArbiter) due(s *Shadow, p *Member) Would {
	next := Term(p.Status.Timeline) + 1
	if w := s.Record.Would; w.Kind == WouldPromote && w.Term == next {
		return w
	}
	return d.dueElsewhere(next)
}

// dueElsewhere returns a promotion that another member's node would start now.
func (d shadowArbiter) dueElsewhere(next Term) Would {
	for i := range d.c.Members {
		m := &d.c.Members[i]
		w := m.Shadow.Would
		recordIsCurrent := m.Alive() && m.ShadowRev != 0 && m.Shadow.Instance == m.Session.Instance
		if m.Name != d.in.Self.Name && recordIsCurrent && w.Kind == WouldPromote && w.Term == next {
			return w
		}
	}
	return Would{}
}

// noteSplit records that two servers accept writes. To rule out stale reports, it first waits for
// one TTL. By then, each node has either checked its server again or lost its session.
func (d shadowArbiter) noteSplit(s *Shadow, p *Member) {
	other := splitOf(d.c)
	switch {
	case other == nil && s.Split != "":
		if s.SplitAt < 0 {
			s.endEntry(ShadowSplit, d.in.View.Wall)
		}
		s.Split, s.SplitAt = "", 0
	case other == nil:
	case s.Split == "":
		s.Split, s.SplitAt = other.Name, d.now
		d.wakeAt(d.now.Add(d.set.TTL))
	case s.SplitAt >= 0:
		if !d.reached(s.SplitAt.Add(d.set.TTL)) {
			return
		}
		d.enterJournal(s, ShadowEntry{Kind: ShadowSplit, From: p.Name, To: other.Name, Timeline: p.Status.Timeline})
		s.SplitAt = -1 // recorded in the journal
	}
}
