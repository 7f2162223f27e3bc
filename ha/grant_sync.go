// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// The synchronous set of a primary and the rules that are on record for it: what is in force
// was on record before (Q7). quorum.go says which set it should be.

// syncInForce is a set that may be in force now: one that is on record for
// this primary. The newest is the last.
func (d grantArbiter) syncInForce() SyncSet {
	for i := len(d.c.Rules) - 1; i >= 0; i-- {
		if r := &d.c.Rules[i]; r.Primary == d.in.Self.Name && (r.K > 0 || !d.c.Reign.Quorum) {
			return d.c.qualify(r.Primary, SyncSet{K: r.K, Members: r.Members})
		}
	}
	return SyncSet{}
}

// keepSync changes the synchronous set in two phases: a set is on record
// before it is in force, and a former one stays on record until enough of the
// new set have everything that was acknowledged under it.
func (d grantArbiter) keepSync() {
	m, o, k := &d.m, &d.in.View.Obs, d.copies()
	if !d.in.Self.CanSetSync || k == 0 && d.c.Reign.Quorum {
		return
	}
	if d.m.SyncDoubt && k == 0 && o.Sync.K == 0 && len(d.c.Rules) == 0 && d.m.Adopted == 0 {
		d.m.SyncDoubt = false // nobody counts on anything
	}
	if !d.m.SyncDoubt && syncIs(o.Sync, d.c, d.in.Self.Name, k) && d.syncConfigured() {
		d.dropRules()
		return
	}
	m.SyncLSN = 0
	want, loose := wantedSync(d.c, d.in.Self.Name, k), MemberID("")
	if o.Sync.K == 0 || d.bypassed() {
		loose = d.in.Self.Name // this WAL has a part that the new set does not vouch for yet
	}
	wide := widened(d.c.Rules, d.in.Self.Name, want, loose)
	switch {
	case d.renaming(want):
	case wide != nil:
		d.commitRules(wide)
	case d.idle(LaneEngine):
		if d.settleRules(); d.rulesSure() {
			m.AskedAsync = k == 0
			d.order(Action{Kind: ActSetSync, Sync: want, Term: m.Term, Limit: d.set.StoreLimit * 5})
		}
	}
}

// dropRules takes rules from the record that the set in force has outgrown.
// That replication is asynchronous stays on record until a set vouches for the
// whole WAL. Where it is so because standbys are missing, what they had
// confirmed before stays promised, too: nobody has given that up.
func (d grantArbiter) dropRules() {
	o := &d.in.View.Obs
	if o.Sync.K == 0 {
		if d.set.Durability.K == 0 {
			d.endRules()
		}
		return
	}
	if o.Unconfirmed {
		d.recordUnconfirmed()
		return
	}
	if len(d.c.Rules) == 1 && d.c.Rules[0].equal(ruleOf(d.in.Self.Name, o.Sync)) {
		d.m.SyncLSN = 0 // nothing is waited for any more
		return
	}
	if d.m.SyncLSN == 0 {
		d.m.SyncLSN = o.LSN
	}
	if covered(o.Sync, o.Receivers, d.m.SyncLSN) {
		d.commitRules([]SyncRule{ruleOf(d.in.Self.Name, o.Sync)})
	}
}

// endRules leaves one rule on record where the settings want no confirmations. It says how far a
// member has to be that is to have what standbys had confirmed before.
func (d grantArbiter) endRules() {
	o, rules := &d.in.View.Obs, d.c.Rules
	lone, end := SyncRule{Primary: d.in.Self.Name}, confirmedEnd(rules)
	switch {
	case len(rules) == 0, len(rules) == 1 && rules[0].equal(lone):
		d.m.SyncLSN = 0
		return
	case confirming(rules):
		if d.m.SyncLSN == 0 {
			d.m.SyncLSN = o.LSN
		}
		if d.rulesServeBetter() {
			return
		}
		end = position{o.Timeline, d.m.SyncLSN}
	}
	lone.Timeline, lone.LSN = end.timeline, end.lsn
	d.commitRules([]SyncRule{lone})
}

// rulesServeBetter reports whether the rules let a standby be elected that a position in their
// place would not: none has come so far yet. They do not stay for that when a member waits for
// them to go, to have its data replaced.
func (d grantArbiter) rulesServeBetter() bool {
	o, others := &d.in.View.Obs, false
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.Name == d.in.Self.Name {
			continue
		}
		// Applied, not flushed: of a record that it has in part nothing counts in an election.
		there := slices.ContainsFunc(o.Receivers, func(r Receiver) bool { return r.Member == m.Name && r.Applied >= d.m.SyncLSN })
		if m.Status.Reinit || there && m.couldLead(d.c) {
			return false
		}
		others = others || !m.Status.Tags.NeverPromote && !m.Status.Tags.Cascade
	}
	return others
}

// commitRules puts synchronous rules on record, as long as the grant is held,
// and none of the members that they count on anew has said something else
// meanwhile: one that has taken its leave, to have its data thrown away, and then
// sees no rule that counts on it, is counted on by none that comes later. Before
// the promotion is on record nothing is thrown away, and the rules stand then.
func (d grantArbiter) commitRules(rules []SyncRule) {
	if !d.storeReady() || !d.holding() || d.lapsed() {
		return
	}
	k := d.keys()
	d.m.RulesAsked = d.c.RulesRev
	txn := dcs.Txn{
		If:   []dcs.Cond{{Key: k.grant(), Modified: d.m.GrantRev}, {Key: k.rules(), Modified: d.c.RulesRev}},
		Then: []dcs.Op{{Key: k.rules(), Value: encode(rules)}},
	}
	for i := range d.c.Members {
		if m := &d.c.Members[i]; d.c.Reign.Promoted && counted(rules, m.Name) && !counted(d.c.Rules, m.Name) {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
	d.commit(ActSyncRules, txn)
}

// rulesSure reports whether the rules are on record as this node sees them and
// stay so. A change that is under way, or that got no answer and may still
// arrive, could take a rule away after a set was brought into force on the
// strength of it.
func (d grantArbiter) rulesSure() bool { return !d.rulesUnderWay() && !d.m.RulesDoubt }

func (d grantArbiter) rulesUnderWay() bool {
	return d.flying(ActSyncRules) || d.m.Wrote != 0 || d.m.NeedLoad
}

// settleRules writes the rules once more when a change may still arrive: that makes it
// fail.
func (d grantArbiter) settleRules() {
	switch {
	case d.rulesUnderWay():
	case d.m.RulesDoubt && d.c.RulesRev == d.m.RulesAsked:
		d.commitRules(d.c.Rules)
	default:
		d.m.RulesDoubt = false
	}
}
