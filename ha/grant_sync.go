// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file manages a primary's synchronous set and the rules that record the set in the store. A
// set is always recorded before it takes effect (Q7). quorum.go chooses the set.

// syncActive returns the synchronous set most recently recorded for this primary. That set may
// already be in effect on the server.
func (d grantArbiter) syncActive() SyncSet {
	for i := len(d.c.Rules) - 1; i >= 0; i-- {
		if r := &d.c.Rules[i]; r.Primary == d.in.Self.Name && (r.K > 0 || !d.c.Reign.Quorum) {
			return d.c.qualify(r.Primary, SyncSet{K: r.K, Members: r.Members})
		}
	}
	return SyncSet{}
}

// keepSync changes the synchronous set in two phases. A set is recorded before it takes effect, and
// the old set stays recorded until enough members of the new set have all writes that were
// acknowledged under the old set.
func (d grantArbiter) keepSync() {
	m, o, k := &d.m, &d.in.View.Obs, d.copies()
	if !d.in.Self.CanSetSync || (k == 0 && d.c.Reign.Quorum) {
		return
	}
	asynchronous := k == 0 && o.Sync.K == 0 && len(d.c.Rules) == 0
	if d.m.SyncDoubt && asynchronous && d.m.Adopted == 0 {
		d.m.SyncDoubt = false // no rule depends on the set
	}
	if !d.m.SyncDoubt && syncIs(o.Sync, d.c, d.in.Self.Name, k) && d.syncConfigured() {
		d.dropRules()
		return
	}
	m.SyncLSN = 0
	want, loose := wantedSync(d.c, d.in.Self.Name, k), MemberID("")
	if o.Sync.K == 0 || d.bypassed() {
		loose = d.in.Self.Name // some of this primary's WAL has not reached the new synchronous set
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

// dropRules removes recorded rules that the active set has superseded. A rule for asynchronous
// replication stays until a synchronous set covers the whole WAL. If replication is asynchronous
// only because standbys are missing, their earlier rules stay too, because synchronous replication
// was never deliberately turned off.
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
		d.m.SyncLSN = 0 // nothing left to wait for
		return
	}
	if d.m.SyncLSN == 0 {
		d.m.SyncLSN = o.LSN
	}
	if covered(o.Sync, o.Receivers, d.m.SyncLSN) {
		d.commitRules([]SyncRule{ruleOf(d.in.Self.Name, o.Sync)})
	}
}

// endRules replaces all synchronous rules with a single rule once the settings turn synchronous
// replication off. That rule holds the WAL position that a member must reach to have all previously
// confirmed writes.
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

// rulesServeBetter reports whether the rules should be kept instead of being replaced by a minimum
// WAL position. Until a standby has reached that position, the replacement would exclude standbys
// that the current rules allow to be elected. The result is false while a member's reinit is
// waiting for the rules to be removed.
func (d grantArbiter) rulesServeBetter() bool {
	o, others := &d.in.View.Obs, false
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.Name == d.in.Self.Name {
			continue
		}
		// Use the applied position, not the flushed one: a partial record does not count in an
		// election.
		there := slices.ContainsFunc(o.Receivers, func(r Receiver) bool { return r.Member == m.Name && r.Applied >= d.m.SyncLSN })
		if m.Status.Reinit || (there && m.couldLead(d.c)) {
			return false
		}
		others = others || (!m.Status.Tags.NeverPromote && !m.Status.Tags.Cascade)
	}
	return others
}

// commitRules stores synchronous rules, on condition that the grant is still held and no newly
// included member has changed its status. The second condition protects a member that has withdrawn
// for a reinit. That member discards its data once no rule includes it, so a delayed write must not
// add it back. The condition is skipped until the promotion is recorded, because no data is
// discarded before then.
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

// rulesSure reports whether the stored rules match this node's view and will stay that way. A
// change that is in progress, or unanswered, could remove a rule that a newly activated synchronous
// set depends on.
func (d grantArbiter) rulesSure() bool { return !d.rulesChanging() && !d.m.RulesDoubt }

func (d grantArbiter) rulesChanging() bool {
	return d.inProgress(ActSyncRules) || d.m.Wrote != 0 || d.m.NeedLoad
}

// settleRules rewrites the rules if an earlier, unanswered update may still reach the store. After
// the rewrite, the store rejects that delayed update.
func (d grantArbiter) settleRules() {
	switch {
	case d.rulesChanging():
	case d.m.RulesDoubt && d.c.RulesRev == d.m.RulesAsked:
		d.commitRules(d.c.Rules)
	default:
		d.m.RulesDoubt = false
	}
}
