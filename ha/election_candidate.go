// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/compare"
)

// Candidate is a member as a [Policy] sees it.
type Candidate struct {
	Member   MemberID
	Tags     Tags
	Timeline uint32
	LSN      LSN
	SameZone bool // it is in the same zone as the former primary
	Failed   bool // its last promotion failed
	Lost     bool // it was primary, and its server crashed or hung
	// Preferred is true if the member has the Preferred tag and Settings.FailBack honours that tag.
	Preferred bool
	// Cooling is true during the cool-down after repeated failures as primary or a failed
	// promotion. Such a member is ranked last, regardless of the policy.
	Cooling bool
	Weak    bool // one of its probes is suspect or dead, or its data is damaged
	// Cascade is true for a promotable cascade standby. Such a member is ranked last, regardless of
	// the policy.
	Cascade bool
	// LogicalSlots is the number of logical replication slots that subscribers could continue to use.
	LogicalSlots int
	// LacksParameters is true if the member has raised [AlarmParametersNotApplied].
	LacksParameters bool
	// ReplayDelay is how much longer than the quickest candidate the member needs to replay its WAL,
	// rounded down to half seconds. It is 0 unless all candidates report a RecoveryTime.
	ReplayDelay time.Duration
}

// Policy compares two eligible candidates, and returns a negative number if a is preferred. With
// synchronous replication it sees only members that have all acknowledged writes. With asynchronous
// replication it may prefer a member that has less data, as long as that member is within the lag
// limit. If it panics, a [Node] compares the two candidates with [DefaultPolicy].
type Policy func(a, b Candidate) int

// DefaultPolicy ranks candidates by these criteria, in order: no recently failed promotion, higher
// timeline, higher LSN, no recent loss of the server, healthy probes, the cluster's parameters and
// rules applied, more logical slots, a shorter replay, the Preferred tag, higher priority, the same zone
// as the former primary, and the name that sorts first.
func DefaultPolicy(a, b Candidate) int {
	return cmp.Or(
		compare.Bools(a.Failed, b.Failed),
		-cmp.Compare(a.Timeline, b.Timeline),
		-cmp.Compare(a.LSN, b.LSN),
		compare.Bools(a.Lost, b.Lost),
		compare.Bools(a.Weak, b.Weak),
		compare.Bools(a.LacksParameters, b.LacksParameters),
		-cmp.Compare(a.LogicalSlots, b.LogicalSlots),
		cmp.Compare(a.ReplayDelay, b.ReplayDelay),
		-compare.Bools(a.Preferred, b.Preferred),
		-cmp.Compare(a.Tags.Priority, b.Tags.Priority),
		-compare.Bools(a.SameZone, b.SameZone),
		strings.Compare(string(a.Member), string(b.Member)),
	)
}

// candidate describes an eligible member from the records.
func (m *Member) candidate(c *Cluster) Candidate {
	s := &m.Status
	return Candidate{
		Member: m.Name, Tags: s.Tags, Timeline: s.Timeline, LSN: s.LSN, Weak: s.Health.Weak || m.hasDoubtfulData(c),
		Cascade:   s.Tags.Cascade && c.Reign.lastPrimary() != m.Name, // includes a cascade standby that still has a vote
		Preferred: s.Tags.Preferred && c.Settings.FailBack.Mode != FailBackNever,

		LogicalSlots: len(strings.Fields(s.LogicalSlots)), LacksParameters: m.warns(AlarmParametersNotApplied),
	}
}

// candidate describes a member as a candidate, including its past failures as primary.
func (e elector) candidate(m *Member) Candidate {
	c := m.candidate(e.c)
	if old := e.c.Member(e.c.Reign.lastPrimary()); old != nil {
		c.SameZone = old.Status.Tags.Zone == m.Status.Tags.Zone
	}
	if m.Status.ShortVotes {
		c.LSN = m.Status.Applied // the member cannot replay the rest of its WAL
	}
	c.Failed = e.failed(m.Name)
	c.Lost = e.c.Reign.Lost && e.c.Reign.Holder == m.Name
	c.Cooling = e.to == "" && e.cooling(m.Name)
	return c
}

// failed reports whether the latest term ended with a failed promotion of name.
func (e elector) failed(name MemberID) bool { return e.c.Reign.Failed && e.c.Reign.Holder == name }

// repeated is how many times a member must crash or hang as primary before its cool-down starts. A
// single failure may be bad luck. A failed promotion starts its cool-down immediately.
const repeated = 2

// cooling reports whether a member's recent failures rank it behind the others. Only failures as
// primary or during promotion count; a standby's restart says nothing about how it would perform as
// primary. Members with different wall clocks may disagree about the end of a cool-down. In that
// case each member defers to the other for one turn, after which one of them proceeds.
func (e elector) cooling(name MemberID) bool {
	return e.cools(name, FailurePromotion, 1, e.set.PromoteCoolDown) ||
		e.cools(name, FailureCrash, repeated, e.set.CrashCoolDown) ||
		e.cools(name, FailureHang, repeated, e.set.HangCoolDown)
}

func (e elector) cools(name MemberID, kind Failure, least int, coolDown time.Duration) bool {
	n, last := 0, false
	if r := &e.c.Reign; r.Released && r.Failure == kind && r.Holder == name {
		n, last = 1, true // the failure is too recent to be in the log
	}
	window := max(e.set.FailoverWindow, coolDown)
	for i := range e.c.Failovers {
		f := &e.c.Failovers[i]
		if f.From == name && f.Failure == kind && wallWithin(e.wall, f.Wall, window) {
			n++
			last = last || wallWithin(e.wall, f.Wall, coolDown)
		}
	}
	return last && n >= least
}
