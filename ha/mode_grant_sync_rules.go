// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// rulesHold reports whether the members selected by the seen function are sure to have every
// confirmed write between them. A write confirmed under a rule is stored on the rule's primary and
// on at least K of its standbys. For each rule, the selection must therefore either include the
// primary or omit fewer than K standbys. A rule with K = 0 imposes no requirement, because its
// writes may exist only on the primary (see the function asynchronous).
//
// For example, a rule has K = 2 of four standbys. Any 4 - 2 + 1 = 3 of them include one of the two that confirmed a
// write. Two do not suffice, because the other two may have confirmed it.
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

// confirmedEnd returns the WAL position up to which standbys confirmed writes under earlier rules
// that have since been dropped. It returns zero if there were no such writes.
func confirmedEnd(rules []SyncRule) position {
	var end position
	for i := range rules {
		if at := (position{rules[i].Timeline, rules[i].LSN}); at.compare(end) > 0 {
			end = at
		}
	}
	return end
}

// unknownPrimary stands for a primary that can no longer be identified. The resulting rule names no
// primary, so no member's end position bounds the acknowledged writes.
const unknownPrimary MemberID = "?"

// widened returns the rules to store before this primary may use the given synchronous set, or nil
// if the existing rules suffice. It appends a rule for the set. The last argument, if set, is a
// member that wrote WAL asynchronously; a rule with K = 0 is added for it unless one exists. An
// empty list of rules means that replication has always been asynchronous.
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

// syncMembers selects the members of a synchronous set from those that the settings allow. It
// prefers members that are running, streaming, caught up and promotable. If there are fewer than k,
// it adds members that lag or cannot be promoted. If there are still too few, it adds all allowed
// members, so that writes wait instead of being acknowledged with too few copies.
//
// Unfit members are avoided because no member could be elected if only unfit members had confirmed
// a write. Members that receive WAL late or not at all are avoided because the next election would
// need their promise, and they contribute little to it.
type syncMembers struct {
	c    *Cluster
	me   MemberID
	slow bool // include members that lag, or could not be primary
	all  bool // include every member that may be a synchronous standby
	// away is the zone whose members are excluded, or "" for none.
	away string
}

func syncMembersOf(c *Cluster, me MemberID, k int) syncMembers {
	s := syncMembers{c: c, me: me, away: awayFrom(c, me, k)}
	s.slow = s.count() < k
	s.all = s.slow && s.count() < k
	return s
}

func (s syncMembers) count() int { return s.c.count(s.has) }

// awayFrom returns the zone to exclude from the synchronous set, or "" for none. The primary's zone
// is excluded if the settings require confirmation from other zones, and at least k members there
// can confirm writes.
func awayFrom(c *Cluster, me MemberID, k int) string {
	m := c.Member(me)
	if !c.Settings.Durability.Spread || m == nil || m.Status.Tags.Zone == "" || k == 0 {
		return ""
	}
	s := syncMembers{c: c, me: me, slow: true, away: m.Status.Tags.Zone}
	if c.count(func(x *Member) bool { return s.has(x) && x.Status.Streaming }) < k {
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
	outOfService := t.Reinit || t.State == StateFenced || m.Down() || t.DataCheck.NoSync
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
func wantedSync(c *Cluster, me MemberID, k int) SyncSet { return syncMembersOf(c, me, k).set(k) }

// set returns the synchronous set of these members.
func (s syncMembers) set(k int) SyncSet {
	if k == 0 {
		return SyncSet{}
	}
	return s.c.qualify(s.me, SyncSet{K: k, Members: s.c.namesOf(s.has)})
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

// covered reports whether K members of the set have flushed up to lsn. Once they have, the rules of
// earlier sets are no longer needed to protect earlier writes.
func covered(s SyncSet, receivers []Receiver, lsn LSN) bool {
	n := 0
	for i := range receivers {
		if receivers[i].Flushed >= lsn && s.Has(receivers[i].Member) {
			n++
		}
	}
	return n >= s.K
}

// syncIs reports whether s is the set of the wanted members. It avoids building that set, because a primary calls
// it in every decision.
func syncIs(s SyncSet, want syncMembers, k int) bool {
	if s.K != k {
		return false
	}
	if k == 0 {
		return true
	}
	c, n := want.c, 0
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
