// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// leaderLock tracks whether this node holds the grant, and builds the transactions that take and
// release it.
type leaderLock struct {
	*round
	*leaderLockState

	store   storeWriter
	session session

	stream    *walStreamState
	candidacy *candidacyState
	promotion *promotionState
	publisher *publisherState
	pledges   *PledgeMemory
}

type leaderLockState struct {
	revision            dcs.Revision // 0 if this node has not taken the grant
	term                Term
	requestedTerm       Term
	reread              bool // the store confirmed the grant after it was taken (R3)
	rereadAt            Instant
	takenAt             Instant
	verifiedAt          Instant      // the store showed this node as the holder at or after this time
	promotionRev        dcs.Revision // 0 until the promotion is recorded
	quorumMode          bool         // the stored term does not depend on the lease
	requestedQuorumMode bool
	released            bool
	releasedRev         dcs.Revision
	resumed             bool // the grant or the server was adopted from an earlier run
	behind              Bytes
	history             Taking
}

// held reports whether this node holds the grant, as far as it knows: it took the grant, and no
// newer snapshot contradicts that.
func (lk *leaderLock) held() bool {
	return lk.revision != 0 && (lk.c.Revision < lk.revision || lk.c.GrantRev == lk.revision || lk.lapsed())
}

// recordedAsMine reports whether the store's records show that this manager process holds the grant
// (the leader lock). It ignores records written before this manager released the grant.
func (lk *leaderLock) recordedAsMine() bool {
	return lk.c.GrantRev > lk.releasedRev && lk.c.Grant.Holder == lk.in.Self.Name && lk.c.Grant.Instance == lk.in.Self.Instance
}

// mayBeHeld reports whether this node may still hold the grant, and so must release it.
func (lk *leaderLock) mayBeHeld() bool {
	if lk.inProgress(ActAcquire) {
		return true
	}
	return lk.held() || lk.recordedAsMine()
}

// ownTerm reports whether the record is for this node's own term, and the term has not ended.
func (lk *leaderLock) ownTerm() bool {
	r := &lk.c.Reign
	return r.Term == lk.term && r.Holder == lk.in.Self.Name && r.Instance == lk.in.Self.Instance && !r.Released
}

// leader returns the member that holds the grant, unless that is this member. A holder whose lease
// has expired still counts in quorum mode, or while this member has pledged not to replace it.
func (lk *leaderLock) leader() *Member {
	if r := &lk.c.Reign; lk.c.GrantRev == 0 && lk.holderOutlastsLease() && r.Holder != lk.in.Self.Name {
		return lk.c.Member(r.Holder)
	}
	if lk.c.GrantRev == 0 || lk.c.Grant.Holder == lk.in.Self.Name {
		return nil
	}
	return lk.c.Member(lk.c.Grant.Holder)
}

// holderOutlastsLease reports whether the member that last held the grant may still be primary
// after its lease has expired.
func (lk *leaderLock) holderOutlastsLease() bool {
	return needsPromises(lk.c) || (lk.now < lk.pledges.Until && lk.blockedByPledge())
}

// blockedByPledge reports whether another member may be relying on this one not to become primary.
// That is the case if this member has given a pledge, or may have given one before its manager
// restarted. The last primary is exempt from the wait after a restart.
func (lk *leaderLock) blockedByPledge() bool {
	r := &lk.c.Reign
	if r.FailSafe == nil {
		return false
	}
	until := lk.pledges.Until
	if r.Holder != lk.in.Self.Name || !r.Promoted {
		until = max(until, Instant(r.FailSafe.For))
	}
	return !lk.reached(until)
}

// overdue reports whether the lease may have expired (R1): the session is gone or its deadline has
// passed. It returns false in quorum mode, while the primary depends on its standbys instead of its
// lease.
func (lk *leaderLock) overdue() bool {
	return !lk.reliesOnStandbys() && (lk.reached(lk.session.deadline()) || (lk.session.lease == 0 && !lk.pledges.Unleased))
}

// reliesOnStandbys reports whether this node's server may accept writes even if its lease has
// expired. This is safe in quorum mode: the server acknowledges only writes that its standbys
// confirm, and the term record shows that replacing it requires their votes.
func (lk *leaderLock) reliesOnStandbys() bool {
	return lk.quorumMode && (lk.state == StatePrimary || lk.state == StateDemoting)
}

// lapsed reports whether the grant has expired with its lease and no other member has started a new
// term. It applies to a holder that relies on its standbys or on pledges.
func (lk *leaderLock) lapsed() bool {
	needsNoLease := (lk.reliesOnStandbys() && lk.c.Reign.Quorum) || lk.pledges.Unleased
	return needsNoLease && lk.c.GrantRev == 0 && lk.ownTerm()
}

// absorb records a successful action on the store lane.
func (lk *leaderLock) absorb(o *Outcome) {
	verified := false // the store has confirmed that this node holds the grant
	switch o.Kind {
	case ActAcquire, ActSyncRules:
		verified = true
	case ActConfirm:
		// The caller put the result of the read into the view before this decision, unless the read
		// showed that the store has lost records.
		lk.reread = lk.c.Revision >= o.Revision && lk.held() && lk.recordedAsMine() && lk.c.Grant.Term == lk.term
		lk.rereadAt, verified = o.Began, lk.reread
	case ActReign:
		lk.promotionRev = o.Revision
		lk.quorumMode = lk.requestedQuorumMode
		verified = true
	case ActPublish:
		verified = lk.publisher.verifiesGrant
	case ActRelease:
		lk.released, lk.releasedRev = true, o.Revision
	}
	if verified {
		lk.verifiedAt = max(lk.verifiedAt, o.Began)
	}
}

// confirmed reports whether a recent read of the store showed this member as the holder (R3).
func (lk *leaderLock) confirmed() bool {
	return lk.reread && lk.now.Sub(lk.rereadAt) <= lk.set.StoreLimit
}

// confirm starts a linearizable read of the grant.
func (lk *leaderLock) confirm() {
	if lk.store.ready() {
		lk.reread = false
		lk.order(Action{Kind: ActConfirm, Term: lk.term, Limit: lk.set.StoreLimit})
	}
}

// requireConfirmation makes the next promotion or start as primary read the grant again (R3).
func (lk *leaderLock) requireConfirmation() { lk.reread = false }

// nextReign returns the record of the term that would begin if this member takes the grant now.
func (lk *leaderLock) nextReign(cause string) Reign {
	r, s := &lk.c.Reign, lk.in.Self
	next := Reign{Term: r.Term + 1, Holder: s.Name, Instance: s.Instance, Former: r.Holder, Cause: cause, Wall: lk.in.View.Wall}
	if last := lk.c.lastPrimary(); last != r.Holder {
		next.Predecessor = last
	}
	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may still rely on the list
	return next
}

// takeOps returns the writes that give this member the grant and record the term.
func (lk *leaderLock) takeOps(next Reign) []dcs.Op {
	k, s := lk.keys(), lk.in.Self
	return []dcs.Op{
		{Key: k.grant(), Lease: lk.session.lease, Value: encode(Grant{Holder: s.Name, Term: next.Term, Instance: s.Instance, Claim: s.Claim})},
		{Key: k.reign(), Value: encode(next)},
	}
}

// unchanged returns conditions that fail if the grant or the term record has changed.
func (lk *leaderLock) unchanged() []dcs.Cond {
	k := lk.keys()
	return []dcs.Cond{{Key: k.grant(), Modified: lk.c.GrantRev}, {Key: k.reign(), Modified: lk.c.ReignRev}}
}

// takeTxn takes the grant for a term. The transaction requires that the grant, the reign and this
// node's session are unchanged, and that the caller's additional conditions hold.
func (lk *leaderLock) takeTxn(next Reign, on ...dcs.Cond) dcs.Txn {
	return dcs.Txn{If: append(append(lk.unchanged(), on...), lk.session.unchanged()), Then: lk.takeOps(next)}
}

// noteAttempt records the term that this node is trying to begin.
func (lk *leaderLock) noteAttempt(next *Reign, resumed bool) {
	lk.requestedTerm = next.Term
	lk.behind = next.Behind
	lk.resumed = resumed
}

func (lk *leaderLock) abandonAttempt() { lk.requestedTerm = 0 }

func (lk *leaderLock) noteTaken(at dcs.Revision, t Term) {
	lk.revision = at
	lk.term = t
	lk.promotionRev = 0
	lk.reread = false
	lk.takenAt = lk.now
}

// Taking describes how a manager acquired its latest leader lock. This information is recorded in the
// cluster's history.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type Taking struct {
	Free   Instant    `json:"free,omitempty"` // when an election became possible
	LSN    LSN        `json:"lsn,omitempty"`
	Table  []Verdict  `json:"table,omitempty"`
	Forced bool       `json:"forced,omitempty"`
	Phases TermPhases `json:"phases,omitzero"`
	// Stopped is true if the server was not running.
	Stopped bool `json:"stopped,omitempty"`
}

// noteTaking records the facts on which this node based its decision to take the grant.
func (lk *leaderLock) noteTaking() {
	t := Taking{LSN: lk.in.View.Obs.LSN, Stopped: lk.in.Self.CanSave && !lk.in.View.Obs.Running}
	if lk.election != nil && lk.candidacy.openSince != 0 {
		t.Free = lk.candidacy.openSince
		t.Table = recorded(lk.election.Verdicts)
		t.Forced = lk.election.Forced
		hadUpstream := lk.c.Reign.Term != 0 && lk.c.lastPrimary() != lk.in.Self.Name
		termAge := time.Duration(lk.in.View.Wall - lk.c.Reign.Wall)
		fromEarlierPrimary := lk.c.Reign.Promoted && lk.c.Reign.Former != lk.c.Reign.Holder && lk.now.Sub(lk.stream.upstreamAliveAt) > termAge
		if lk.stream.upstreamAliveAt != 0 && hadUpstream && !fromEarlierPrimary {
			t.Phases.Detected = max(t.Free.Sub(lk.stream.upstreamAliveAt), 0)
		}
		// A server that is shutting down still responds to its standbys, but not to clients.
		t.Phases.Detected = max(t.Phases.Detected, lk.c.Reign.Shutdown)
	}
	lk.history = t
}

// termEntry returns the history entry for the term that r describes.
func (lk *leaderLock) termEntry(r Reign) TermEntry {
	t := &lk.history
	r.name(nil)
	r.Lineage = ""
	return TermEntry{Reign: r, LSN: max(t.LSN, lk.promotion.startLSN), Candidates: t.Table, Forced: t.Forced, Phases: t.Phases}
}

// beginPromotion makes the primary depend on its lease until the promotion is recorded.
func (lk *leaderLock) beginPromotion() {
	lk.reread = false
	lk.promotionRev = 0
	lk.quorumMode = false
	if free := lk.history.Free; free != 0 {
		lk.history.Phases.Decided = lk.now.Sub(free)
	}
}

// notePromoted records the duration of the promotion for the term's history.
func (lk *leaderLock) notePromoted(began Instant) { lk.history.Phases.Promoted = lk.now.Sub(began) }

// requestQuorumMode records whether the primary enters quorum mode once the term record is stored.
func (lk *leaderLock) requestQuorumMode(on bool) { lk.requestedQuorumMode = on }

// leaveQuorumMode makes the lease deadline apply again.
func (lk *leaderLock) leaveQuorumMode() {
	lk.quorumMode = false
	lk.decideAgain()
}

// adoptStored takes the revision and the term of a newer grant of this node from the records.
func (lk *leaderLock) adoptStored() {
	if lk.recordedAsMine() && lk.c.GrantRev > lk.revision {
		lk.revision, lk.term = lk.c.GrantRev, lk.c.Grant.Term
	}
}

// adoptRecordedTerm takes the term from records that name this member as the leader.
func (lk *leaderLock) adoptRecordedTerm() { lk.promotionRev, lk.term = lk.c.ReignRev, lk.c.Grant.Term }

func (lk *leaderLock) beginRelease() { lk.released = false }

// releaseTxn releases the grant and records how the term ended.
func (lk *leaderLock) releaseTxn(r Reign, on ...dcs.Cond) dcs.Txn {
	k, at := lk.keys(), lk.c.GrantRev
	if lk.c.Revision < lk.revision {
		at = lk.revision // the cached records predate the grant
	}
	txn := dcs.Txn{
		If:   append(on, dcs.Cond{Key: k.grant(), Modified: at}, dcs.Cond{Key: k.reign(), Modified: lk.c.ReignRev}),
		Then: []dcs.Op{{Key: k.reign(), Value: encode(r)}},
	}
	if at != 0 {
		txn.Then = append(txn.Then, dcs.Op{Key: k.grant(), Delete: true})
	}
	return txn
}

// noteExpired counts the grant as released, because its lease must have expired.
func (lk *leaderLock) noteExpired() {
	lk.released, lk.releasedRev = true, max(lk.releasedRev, lk.c.GrantRev, lk.revision)
}

// forgetReplaced forgets a grant that the records no longer show. A leader that its database has deposed does not release
// its grant, and becomes a standby before its successor replaces that.
func (lk *leaderLock) forgetReplaced() {
	if lk.revision != 0 && !lk.held() {
		lk.becomeStandby()
	}
}

// becomeStandby leaves quorum mode, and forgets the grant unless the records show a new one.
func (lk *leaderLock) becomeStandby() {
	lk.revision, lk.term = 0, 0
	if lk.recordedAsMine() { // the leader lock was just acquired or reacquired
		lk.revision, lk.term = lk.c.GrantRev, lk.c.Grant.Term
	}
	lk.quorumMode = false
}
