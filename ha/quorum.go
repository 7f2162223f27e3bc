// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// rulesHold reports whether, under every rule, each confirmed write is on at least one member that
// was seen. A write acknowledged under a rule is stored on the rule's primary and on at least K of
// its members. It is therefore enough to have seen either the primary or all but K-1 of the
// members. A rule with K of 0 requires no member, because its writes may exist only on the primary;
// see asynchronous.
func rulesHold(rules []SyncRule, members []Member, seen func(*Member) bool) bool {
	for _, r := range rules {
		if r.K == 0 {
			continue
		}
		n, primary := 0, false
		for i := range members {
			m := &members[i]
			if !seen(m) {
				continue
			}
			primary = primary || m.Name == r.Primary
			if slices.Contains(r.Members, m.Name) {
				n++
			}
		}
		if !primary && n < len(r.Members)-r.K+1 {
			return false
		}
	}
	return true
}

// asynchronous reports whether the recorded rules allowed writes to be acknowledged without a
// standby's confirmation. In that case, only the lag limits restrict how many writes a promotion
// can lose.
func asynchronous(rules []SyncRule) bool {
	return len(rules) == 0 || slices.ContainsFunc(rules, func(r SyncRule) bool { return r.K == 0 })
}

// confirming reports whether any rule guarantees that confirmed writes survive.
func confirming(rules []SyncRule) bool {
	return slices.ContainsFunc(rules, func(r SyncRule) bool { return r.K > 0 })
}

// confirmedEnd returns the end of the writes that standbys confirmed under rules that are no longer
// recorded, or zero if there are none.
func confirmedEnd(rules []SyncRule) position {
	var end position
	for i := range rules {
		end = later(end, position{rules[i].Timeline, rules[i].LSN})
	}
	return end
}

// unknownPrimary stands for a primary that can no longer be identified. The resulting rule names no
// primary, so no member's end position bounds the acknowledged writes.
const unknownPrimary MemberID = "?"

// widened returns the rules that must be recorded before the given set may take effect on this
// primary, or nil if the existing rules suffice. It appends the set's rule. It also appends a rule
// with K of 0 if the member named by loose wrote part of the WAL asynchronously and that is not
// recorded yet. Having no rules means that replication was asynchronous throughout.
func widened(rules []SyncRule, me MemberID, set SyncSet, loose MemberID) []SyncRule {
	var add [2]SyncRule
	n := 0
	lone := SyncRule{Primary: loose}
	if loose == unknownPrimary {
		lone.Primary = ""
	}
	if set.K > 0 && loose != "" && !hasRule(rules, lone) {
		add[n], n = lone, n+1
	}
	if r := ruleOf(me, set); !hasRule(rules, r) && (set.K > 0 || len(rules) > 0) {
		add[n], n = r, n+1
	}
	if n == 0 {
		return nil
	}
	return append(append(make([]SyncRule, 0, len(rules)+n), rules...), add[:n]...)
}

// syncMembers selects the members of a synchronous set: those that are running, streaming, keeping
// up, allowed to count, and able to become primary. If fewer than k qualify, it adds those that lag
// or could not be primary. If that is still too few, it adds all that are allowed to count, so that
// writes wait instead of being acknowledged with too few copies.
//
// Unfit members are avoided because no member could be elected if only unfit members had confirmed
// a write. Members that receive WAL late or not at all are avoided because the next election would
// need their promise, and they contribute little to it.
type syncMembers struct {
	c    *Cluster
	me   MemberID
	slow bool // include members that lag, or could not be primary
	all  bool // include all members that are allowed to count
	// away is the zone whose members are excluded, or "" for none.
	away string
}

func syncMembersOf(c *Cluster, me MemberID, k int) syncMembers {
	s := syncMembers{c: c, me: me, away: awayFrom(c, me, k)}
	s.slow = s.count() < k
	s.all = s.slow && s.count() < k
	return s
}

func (s syncMembers) count() int {
	n := 0
	for i := range s.c.Members {
		if s.has(&s.c.Members[i]) {
			n++
		}
	}
	return n
}

// awayFrom returns the primary's zone if the settings require confirmation from other zones and k
// members in those zones can provide it.
func awayFrom(c *Cluster, me MemberID, k int) string {
	m := c.Member(me)
	if !c.Settings.Durability.Spread || m == nil || m.Status.Tags.Zone == "" || k == 0 {
		return ""
	}
	s, n := syncMembers{c: c, me: me, slow: true, away: m.Status.Tags.Zone}, 0
	for i := range c.Members {
		if x := &c.Members[i]; s.has(x) && x.Status.Streaming {
			n++
		}
	}
	if n < k {
		return ""
	}
	return s.away
}

func (s syncMembers) has(m *Member) bool {
	if z := m.Status.Tags.Zone; s.away != "" && (z == s.away || z == "") {
		return false
	}
	t := &m.Status
	excludedByTag := t.Tags.NeverSync || t.Tags.Cascade
	outOfService := t.Reinit || t.State == StateFenced || m.Down()
	if m.Name == s.me || !m.Known || excludedByTag || outOfService {
		return false
	}
	if s.all {
		return true
	}
	streams := m.Alive() && !t.Dry
	return streams && (s.slow || (!t.Lags && m.couldLead(s.c)))
}

// wantedSync returns the synchronous set that a primary should have.
func wantedSync(c *Cluster, me MemberID, k int) SyncSet {
	if k == 0 {
		return SyncSet{}
	}
	s := syncMembersOf(c, me, k)
	var names []MemberID
	for i := range c.Members {
		if s.has(&c.Members[i]) {
			names = append(names, c.Members[i].Name)
		}
	}
	return c.qualify(me, SyncSet{K: k, Members: names})
}

// ruleOf returns the rule for a set under the given primary.
func ruleOf(me MemberID, s SyncSet) SyncRule {
	return SyncRule{Primary: me, K: s.K, Members: s.Members}
}

func (r SyncRule) equal(o SyncRule) bool {
	return r.Primary == o.Primary && r.K == o.K && slices.Equal(r.Members, o.Members)
}

func hasRule(rules []SyncRule, r SyncRule) bool {
	return slices.ContainsFunc(rules, r.equal)
}

// covered reports whether K members of the set have flushed up to lsn. From then on, the set alone
// covers all earlier writes.
func covered(s SyncSet, receivers []Receiver, lsn LSN) bool {
	n := 0
	for i := range receivers {
		if receivers[i].Flushed >= lsn && s.Has(receivers[i].Member) {
			n++
		}
	}
	return n >= s.K
}

// syncIs reports whether s is the wanted set. It avoids building that set, because a primary calls
// it in every decision.
func syncIs(s SyncSet, c *Cluster, me MemberID, k int) bool {
	if s.K != k {
		return false
	}
	if k == 0 {
		return true
	}
	want, n := syncMembersOf(c, me, k), 0
	for i := range c.Members {
		if !want.has(&c.Members[i]) {
			continue
		}
		if n >= len(s.Members) || s.Members[n] != c.Members[i].Name {
			return false
		}
		n++
	}
	return n == len(s.Members)
}

// Degraded mode: if the settings allow it, a primary continues with fewer confirmations than
// configured when too few standbys are left. The primary reports this in its status and with an
// event. It also updates the synchronous rules before it acknowledges any write with fewer
// confirmations.

// keepsUp reports whether an eligible member is currently confirming writes. Its manager must be
// running, and its server must stream from this server within the lag limit for promotion. A member
// that still has to catch up would block writes.
func (d grantArbiter) keepsUp(s syncMembers, m *Member) bool {
	if !s.has(m) {
		return false
	}
	return keepsUpWith(&d.in.View.Obs, m.Name, d.set.MaxLag) == ReasonEligible
}

// copies returns how many standbys must confirm a write now.
func (d *decider) copies() int { return d.m.copies(d.set.Durability.K) }

// copies returns how many standbys must confirm a write, given the number that the settings require.
func (m *Machine) copies(want int) int {
	if m.Degraded && m.State == StatePrimary {
		return min(m.DegradedK, want)
	}
	return want
}

// degrade adjusts how many standbys must confirm a commit. If there has been a shortage of
// up-to-date standbys for longer than the limit, it lowers the number to the standbys that remain.
// It raises the number again as standbys return.
func (d grantArbiter) degrade() {
	m, want := &d.m, d.set.Durability
	if want.Degrade == 0 || (m.Degraded && m.DegradedK >= want.K) {
		m.Degraded, m.DegradedK, m.DegradedWall = false, 0, 0
	}
	if want.Degrade == 0 || want.K == 0 {
		m.LackSince = 0
		return
	}
	have, set := 0, syncMembersOf(d.c, d.in.Self.Name, d.copies())
	set.slow, set.all = true, false
	for i := range d.c.Members {
		if d.keepsUp(set, &d.c.Members[i]) {
			have++
		}
	}
	switch now := d.copies(); {
	case m.Degraded && have > now:
		m.DegradedK = min(have, want.K)
		m.LackSince = 0
	case have >= now:
		m.LackSince = 0
	case m.LackSince == 0:
		m.LackSince = d.now
		d.at(d.now.Add(want.Degrade))
	case d.now < m.LackSince.Add(want.Degrade):
		d.at(m.LackSince.Add(want.Degrade))
	default:
		if !m.Degraded {
			m.DegradedWall = d.in.View.Wall
		}
		m.Degraded, m.DegradedK, m.LackSince = true, have, 0
	}
	if m.Degraded && m.DegradedK >= want.K {
		m.Degraded, m.DegradedK, m.DegradedWall = false, 0, 0
	}
}
