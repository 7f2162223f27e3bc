// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file manages a primary's synchronous set and the rules that record the set in the store. A
// set is always recorded before it takes effect (Q7). mode_grant_sync_rules.go chooses the set.

// syncKeeper keeps a primary's synchronous set consistent with the settings and with the stored
// rules.
type syncKeeper struct {
	*round
	*syncKeeperState

	store storeWriter
	lock  leaderLock
}

type syncKeeperState struct {
	changeLSN        LSN // end of the WAL when the active set last changed
	requestedAsync   bool
	asyncUnanswered  bool // a request for asynchronous replication may still take effect
	setUncertain     bool // the active set may differ from the one that the server shows
	replacedRulesRev dcs.Revision
	rulesUnanswered  bool
	adoptedAt        Instant // when a take-over began; cleared once this node has configured the set
	lackingSince     Instant // since when too few standbys keep up
	degraded         bool
	degradedK        int
	degradedWall     int64
}

// lastRecorded returns the synchronous set most recently recorded for this primary. That set may
// already be in effect on the server.
func (sk *syncKeeper) lastRecorded() SyncSet {
	for i := len(sk.c.Rules) - 1; i >= 0; i-- {
		if r := &sk.c.Rules[i]; r.Primary == sk.in.Self.Name && (r.K > 0 || !sk.c.Reign.Quorum) {
			return sk.c.qualify(r.Primary, SyncSet{K: r.K, Members: r.Members})
		}
	}
	return SyncSet{}
}

// maintain changes the synchronous set in two phases. A set is recorded before it takes effect, and
// the old set stays recorded until enough members of the new set have all writes that were
// acknowledged under the old set.
func (sk *syncKeeper) maintain(blocked bool) {
	o, k := &sk.in.View.Obs, sk.copies()
	if !sk.in.Self.CanSetSync || (k == 0 && sk.c.Reign.Quorum) {
		return
	}
	asynchronous := k == 0 && o.Sync.K == 0 && len(sk.c.Rules) == 0
	if sk.setUncertain && asynchronous && sk.adoptedAt == 0 {
		sk.setUncertain = false // no rule depends on the set
	}
	members := sk.withSpares(syncMembersOf(sk.c, sk.in.Self.Name, k), k, blocked)
	if !sk.setUncertain && syncIs(o.Sync, members, k) && sk.configured() {
		sk.dropRules()
		return
	}
	sk.changeLSN = 0
	want, loose := members.set(k), MemberID("")
	if o.Sync.K == 0 || sk.bypassed() {
		loose = sk.in.Self.Name // some of this primary's WAL has not reached the new synchronous set
	}
	wide := widened(sk.c.Rules, sk.in.Self.Name, want, loose)
	if sk.degraded && k == 0 {
		wide = sk.markDegraded(wide)
	}
	switch {
	case sk.renaming(want):
	case wide != nil:
		sk.commitRules(wide)
	case sk.idle(LaneEngine):
		sk.settleRules()
		if sk.rulesSure() {
			sk.requestedAsync, sk.setUncertain = k == 0, true
			sk.order(Action{Kind: ActSetSync, Sync: want, Term: sk.lock.term, Limit: sk.set.StoreLimit * 5})
		}
	}
}

// markDegraded returns the rules to store before this primary commits alone, or nil if the stored
// rules suffice. The argument is the result of widened.
func (sk *syncKeeper) markDegraded(wide []SyncRule) []SyncRule {
	if wide == nil {
		return withDegradedMark(sk.c.Rules, sk.in.Self.Name)
	}
	if marked := withDegradedMark(wide, sk.in.Self.Name); marked != nil {
		return marked
	}
	return wide
}

// dropRules removes recorded rules that the active set has superseded. A rule for asynchronous
// replication stays until a synchronous set covers the whole WAL. If replication is asynchronous
// only because standbys are missing, their earlier rules stay too, because synchronous replication
// was never deliberately turned off.
func (sk *syncKeeper) dropRules() {
	o := &sk.in.View.Obs
	if o.Sync.K == 0 {
		if sk.set.Durability.K == 0 {
			sk.endRules()
		}
		return
	}
	if o.Unconfirmed {
		sk.recordUnconfirmed()
		return
	}
	if len(sk.c.Rules) == 1 && sk.c.Rules[0].equal(ruleOf(sk.in.Self.Name, o.Sync)) && sk.c.Rules[0].LSN == 0 {
		sk.changeLSN = 0 // nothing left to wait for
		return
	}
	if sk.changeLSN == 0 {
		sk.changeLSN = o.LSN
	}
	if covered(o.Sync, o.Receivers, sk.changeLSN) {
		sk.commitRules([]SyncRule{ruleOf(sk.in.Self.Name, o.Sync)})
	}
}

// endRules replaces all synchronous rules with a single rule once the settings turn synchronous
// replication off. That rule holds the WAL position that a member must reach to have all previously
// confirmed writes.
func (sk *syncKeeper) endRules() {
	o, rules := &sk.in.View.Obs, sk.c.Rules
	lone, end := SyncRule{Primary: sk.in.Self.Name}, confirmedEnd(rules)
	switch {
	case len(rules) == 0, len(rules) == 1 && rules[0].equal(lone) && !rules[0].Degraded:
		sk.changeLSN = 0
		return
	case confirming(rules):
		if sk.changeLSN == 0 {
			sk.changeLSN = o.LSN
		}
		if sk.rulesServeBetter() {
			return
		}
		end = position{o.Timeline, sk.changeLSN}
	}
	lone.Timeline, lone.LSN = end.timeline, end.lsn
	sk.commitRules([]SyncRule{lone})
}

// rulesServeBetter reports whether the rules should be kept instead of being replaced by a minimum
// WAL position. Until a standby has reached that position, the replacement would exclude standbys
// that the current rules allow to be elected. The result is false while a member's reinit is
// waiting for the rules to be removed.
func (sk *syncKeeper) rulesServeBetter() bool {
	o, others := &sk.in.View.Obs, false
	for i := range sk.c.Members {
		m := &sk.c.Members[i]
		if m.Name == sk.in.Self.Name {
			continue
		}
		// Use the applied position, not the flushed one: a partial record does not count in an
		// election.
		there := slices.ContainsFunc(o.Receivers, func(r Receiver) bool { return r.Member == m.Name && r.Applied >= sk.changeLSN })
		if m.Status.Reinit || (there && m.couldLead(sk.c)) {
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
func (sk *syncKeeper) commitRules(rules []SyncRule) {
	if !sk.store.ready() || !sk.lock.held() || sk.lock.lapsed() {
		return
	}
	k := sk.keys()
	sk.replacedRulesRev = sk.c.RulesRev
	txn := dcs.Txn{
		If:   []dcs.Cond{{Key: k.grant(), Modified: sk.lock.revision}, {Key: k.rules(), Modified: sk.c.RulesRev}},
		Then: []dcs.Op{{Key: k.rules(), Value: encode(rules)}},
	}
	for i := range sk.c.Members {
		if m := &sk.c.Members[i]; sk.c.Reign.Promoted && counted(rules, m.Name) && !counted(sk.c.Rules, m.Name) {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
	sk.store.commit(ActSyncRules, txn)
}

// rulesSure reports whether the stored rules match this node's view and will stay that way. A
// change that is in progress, or unanswered, could remove a rule that a newly activated synchronous
// set depends on.
func (sk *syncKeeper) rulesSure() bool { return !sk.rulesChanging() && !sk.rulesUnanswered }

func (sk *syncKeeper) rulesChanging() bool {
	return sk.inProgress(ActSyncRules) || sk.store.awaitedRev != 0 || sk.store.needsReload
}

// settleRules rewrites the rules if an earlier, unanswered update may still reach the store. After
// the rewrite, the store rejects that delayed update.
func (sk *syncKeeper) settleRules() {
	switch {
	case sk.rulesChanging():
	case sk.rulesUnanswered && sk.c.RulesRev == sk.replacedRulesRev:
		sk.commitRules(sk.c.Rules)
	default:
		sk.rulesUnanswered = false
	}
}

func (sk *syncKeeper) absorbStoreFailure(o *Outcome) {
	if o.Kind == ActSyncRules && o.Result == ResultUncertain {
		sk.rulesUnanswered = true
	}
}

// absorb records the outcome of ActSetSync.
func (sk *syncKeeper) absorb(o *Outcome) {
	if o.Result == ResultDone {
		sk.setUncertain, sk.adoptedAt = false, 0
	}
	// The change may still take effect and let this server commit without waiting for a standby.
	sk.asyncUnanswered = sk.asyncUnanswered || (sk.requestedAsync && o.Result == ResultUncertain)
}

func (sk *syncKeeper) beginPromotion() { sk.asyncUnanswered = false }

// beginTerm resets the state for a new primary. If this node did not promote the server, an earlier
// manager may have been changing its synchronous set.
func (sk *syncKeeper) beginTerm(inherited bool) {
	sk.changeLSN, sk.setUncertain = 0, inherited
	sk.lackingSince = 0
	sk.degraded = false
	sk.degradedK = 0
	sk.degradedWall = 0
}

// forgetChange restarts the wait for standbys to reach the end of the WAL.
func (sk *syncKeeper) forgetChange() { sk.changeLSN = 0 }

func (sk *syncKeeper) setAdopted(at Instant) { sk.adoptedAt = at }

// protectsAllWrites reports whether the standbys have all acknowledged writes. Three conditions
// must hold: the active synchronous set requires confirmations, that set is recorded in the store,
// and no rule marks any of this primary's WAL as asynchronous.
func (sk *syncKeeper) protectsAllWrites() bool {
	o, me := &sk.in.View.Obs, sk.in.Self.Name
	if o.Unconfirmed {
		return false
	}
	return !sk.setUncertain && o.Sync.K > 0 && hasRule(sk.c.Rules, ruleOf(me, o.Sync)) && !hasRule(sk.c.Rules, SyncRule{Primary: me})
}

// wantsQuorumMode reports whether the settings select quorum mode and standbys confirm writes.
func (sk *syncKeeper) wantsQuorumMode() bool { return sk.set.Durability.Quorum && sk.copies() > 0 }

// Degraded mode: if the settings allow it, a primary continues with fewer confirmations than
// configured when too few standbys are left. The primary reports this in its status and with an
// event. It also updates the synchronous rules before it acknowledges any write with fewer
// confirmations.

// keepsUp reports whether an eligible member is currently confirming writes. Its manager must be
// running, and its server must stream from this server within the lag limit for promotion. A member
// that still has to catch up would block writes.
func (sk *syncKeeper) keepsUp(s syncMembers, m *Member) bool {
	if !s.has(m) {
		return false
	}
	return keepsUpWith(&sk.in.View.Obs, m.Name, sk.set.MaxLag) == ReasonEligible
}

// keepingUp counts the members that could confirm writes now, in a synchronous set of k.
func (sk *syncKeeper) keepingUp(k int) int {
	set := syncMembersOf(sk.c, sk.in.Self.Name, k)
	set.slow, set.all = true, false
	return sk.c.count(func(m *Member) bool { return sk.keepsUp(set, m) })
}

// copies returns how many standbys must confirm a write now.
func (sk *syncKeeper) copies() int {
	return copiesNeeded(sk.set.Durability.K, sk.state, sk.degraded, sk.degradedK)
}

// copies returns how many standbys must confirm a write, given the number that the settings require.
func (m *Machine) copies(want int) int { return copiesNeeded(want, m.State, m.Degraded, m.DegradedK) }

func copiesNeeded(want int, s State, degraded bool, degradedK int) int {
	if degraded && s == StatePrimary {
		return min(degradedK, want)
	}
	return want
}

// degrade adjusts how many standbys must confirm a commit. If too few standbys have been up to date
// for longer than the configured time, it requires only as many confirmations as there are
// up-to-date standbys. It raises the number again as standbys return.
func (sk *syncKeeper) degrade() {
	want := sk.set.Durability
	if want.Degrade == 0 || (sk.degraded && sk.degradedK >= want.K) {
		sk.degraded = false
		sk.degradedK = 0
		sk.degradedWall = 0
	}
	if want.Degrade == 0 || want.K == 0 {
		sk.lackingSince = 0
		return
	}
	have := sk.keepingUp(sk.copies())
	returned := max(have, sk.keepingUp(want.K)) // with Spread, a higher number can admit the primary's own zone
	switch now := sk.copies(); {
	case sk.degraded && returned > now:
		sk.degradedK = min(returned, want.K)
		sk.lackingSince = 0
	case have >= now:
		sk.lackingSince = 0
	case sk.lackingSince == 0:
		sk.lackingSince = sk.now
		sk.wakeAt(sk.now.Add(want.Degrade))
	case sk.now < sk.lackingSince.Add(want.Degrade):
		sk.wakeAt(sk.lackingSince.Add(want.Degrade))
	default:
		if !sk.degraded {
			sk.degradedWall = sk.in.View.Wall
		}
		sk.degraded = true
		sk.degradedK = have
		sk.lackingSince = 0
	}
	if sk.degraded && sk.degradedK >= want.K {
		sk.degraded = false
		sk.degradedK = 0
		sk.degradedWall = 0
	}
}
