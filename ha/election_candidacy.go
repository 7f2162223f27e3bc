// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// candidacy is this member's part in an election: when the election opens, who wins, and whether
// the winner may proceed.
type candidacy struct {
	*round
	*candidacyState

	store    storeWriter
	lock     leaderLock
	detector failureDetector

	session   *sessionState
	engine    *engineControlState
	hook      *hookCallerState
	publisher *publisherState
}

type candidacyState struct {
	openSince   Instant      // 0 while there is a primary
	term        Term         // the term that the election assigns
	operatorRev dcs.Revision // revision of the latest pause, request or approval
	able        int          // number of eligible candidates; 0 while the election waits
	ableSince   Instant
}

// learn opens the election when the primary role is vacant, and closes it otherwise; see open.
func (cd *candidacy) learn() {
	order := max(cd.c.PauseRev, cd.c.RequestRev, cd.c.ApprovalRev) // the latest operator action
	switch {
	case !cd.vacant():
		cd.openSince, cd.term = 0, cd.c.Reign.Term+1
		if cd.c.GrantRev != 0 {
			// A successful engine action would clear it too, but none runs if the former primary has won.
			cd.clearProblemOf(cause.Election)
		}
	case cd.openSince == 0 || cd.term != cd.c.Reign.Term+1 || cd.operatorRev != order:
		// Also restart the wait when a pause ends or a request or approval arrives, because the
		// other members only then begin to report their final positions.
		cd.openSince = cd.now
		cd.term = cd.c.Reign.Term + 1
		cd.operatorRev = order
	}
}

// vacant reports whether an election may be held.
func (cd *candidacy) vacant() bool {
	if cd.staysOut() {
		return false
	}
	if needsPromises(cd.c) && cd.lock.blockedByPledge() {
		return false // E2: after a take-over, a term in quorum mode can have a list of successors
	}
	if needsPromises(cd.c) {
		return canOutvote(cd.c) && (cd.detector.suspects() || cd.cascades())
	}
	return cd.c.GrantRev == 0 && (cd.c.Reign.Holder == cd.in.Self.Name || oldPrimaryStopped(cd.c)) && !cd.lock.blockedByPledge()
}

// open reports whether an election is possible and allowed.
func (cd *candidacy) open() bool {
	hasRecords := cd.in.View.Cluster != nil && cd.session.revision != 0 && cd.session.recordsLoaded
	return hasRecords && cd.c.Identity.SystemID != "" && cd.openSince != 0 && !cd.pausedOut()
}

// over reports whether the election has ended without this member taking the grant.
func (cd *candidacy) over() bool {
	if needsPromises(cd.c) {
		return cd.openSince == 0 || cd.timedOut()
	}
	return cd.c.GrantRev != 0
}

// timedOut reports whether an election to replace a quorum-mode primary has timed out. The
// timeout exists because the primary may be healthy and need its standbys to reconnect. If the
// primary has stepped down, the election continues until it succeeds.
func (cd *candidacy) timedOut() bool {
	if !needsPromises(cd.c) || cd.openSince == 0 || holderGivesUp(cd.c) {
		return false
	}
	return cd.reached(cd.openSince.Add(cd.set.ElectionWait + 8*cd.set.StoreLimit))
}

// excluded reports whether this member may no longer take part in the election.
func (cd *candidacy) excluded() bool { return cd.pausedOut() || cd.staysOut() }

// pausedOut reports whether a pause keeps this member out of an election. The last holder may take
// the grant back, because that changes no role. A request submitted during the pause needs the
// positions of all members, and so does a start with a recovered store. A stopped cluster holds no election.
func (cd *candidacy) pausedOut() bool {
	needsVotes := cd.changeRequested() || (cd.c.Pause.Starting && cd.c.recovering())
	return cd.c.Pause.Stopped || (cd.c.Paused() && !needsVotes && cd.c.Reign.Holder != cd.in.Self.Name)
}

// mayLead reports whether this member may take the grant during a pause. The target of a request
// may, and so may the last holder, which the election chooses only if the target fails.
func (cd *candidacy) mayLead() bool {
	me := cd.in.Self.Name
	r := &cd.c.Reign
	q := &cd.c.Request
	switch {
	case !cd.c.Paused():
		return true
	case cd.c.RequestRev != 0 && (q.To == "" || q.To == me), r.Released && r.To == me:
		return true
	}
	return r.Holder == me
}

func (cd *candidacy) elector() elector {
	e := elector{c: cd.c, set: cd.set, policy: cd.in.Policy, freeFrom: cd.openSince, free: cd.now.Sub(cd.openSince), wall: cd.in.View.Wall}
	e.delay = cd.electionDelay()
	// A manager starts over when it reads a new recovery, so its state began after the store lost the lease.
	if expiry := cd.since.Add(cd.set.TTL); cd.c.mayHideLease() && cd.now < expiry {
		e.lostLease = expiry
	}
	if e.policy == nil {
		e.policy = DefaultPolicy
	}
	if cd.c.RequestRev != 0 && cd.c.Request.Kind == RequestFailover {
		e.to, e.force = cd.c.Request.To, cd.c.Request.Force
	}
	return e
}

// elect runs the election. The turns count from when the last candidate could first
// proceed. Otherwise, after a long wait, the member that has waited longest would win.
func (cd *candidacy) elect(e elector) *Election {
	first, able := e.elect(""), 0
	for _, v := range first.Verdicts {
		if first.Chosen != "" && oneOf(v.Reason, ReasonChosen, ReasonEligible, ReasonFailedBefore, ReasonCoolDown) {
			able++
		}
	}
	if able > cd.able {
		cd.ableSince = cd.now
	}
	cd.able, e.ableFrom = able, cd.ableSince
	if first.Chosen == "" {
		return first // without a winner, there are no turns
	}
	return e.elect(cd.in.Self.Name)
}

// won reports whether the election has chosen this member, and its final WAL position (its
// promise) is in the store.
func (cd *candidacy) won() bool {
	return cd.election.Hold == HoldNone && cd.election.Chosen == cd.in.Self.Name && cd.publisher.published.Final == cd.term
}

// reportWait reports why the election does not proceed, or clears the problem if it does.
func (cd *candidacy) reportWait() {
	code, text := cd.waitProblem(cd.election.Hold)
	if cd.hook.veto != "" {
		code, text = cause.Veto, cd.hook.veto
	}
	cd.setProblem(code, text)
}

// waitProblem returns the problem to report for an election that waits. The first election of
// a new cluster has no candidate until the founding member has published its status; that wait is
// not reported as a problem.
func (cd *candidacy) waitProblem(h Hold) (code, text string) {
	first := cd.in.Self.Monitors && cd.c.Reign.Term == 0
	if first && h == HoldNoCandidate && !cd.reached(cd.openSince.Add(cd.set.RejoinAfter)) {
		return "", ""
	}
	if h == HoldOutdated && cd.c.contested() {
		return cause.Election, noElection + "an operator must choose which data to keep; see the alarm " + string(AlarmStoreRecovery)
	}
	if h == HoldOutdated && cd.c.unproven() && len(cd.c.awaited()) == 0 && cd.c.mayMissPrimary() {
		return cause.OutdatedStore, noElection + "a member that may have the latest writes is missing its data; see the alarm " + string(AlarmStoreRecovery)
	}
	if h == HoldStarting && cd.reached(cd.openSince.Add(blockedAfter)) {
		return cause.Election,
			fmt.Sprintf("%swaiting up to %v for the server of %s, which may have more WAL",
				noElection, cd.set.PromoteLimit, display.Names(cd.c.namesOf(cd.elector().mayHaveMoreWAL)))
	}
	if h == HoldNoCandidate {
		return cause.NoCandidate, h.problem() + cd.election.explanation(cd.c)
	}
	if name := cd.c.promotedByHand(); h == HoldOutdated && name != "" {
		return cause.Election, noElection + string(name) + " is on a timeline that the records lack, as after pg_ctl promote, a restore by hand or lost records"
	}
	return h.problemCode(), h.problem()
}

// giveUpRequest rejects a request that cannot be executed: its target is still not
// eligible after the waiting period.
func (cd *candidacy) giveUpRequest(e elector) {
	if e.free < e.reserveFor() {
		cd.wakeAt(cd.openSince.Add(e.reserveFor()))
		return
	}
	code, why := AnswerRefused, cd.election.refusal(cd.c.Request.To)
	if r := &cd.c.Reign; r.Released && cd.c.ReignRev > cd.c.RequestRev {
		code, why = AnswerFailed, why+"; "+string(r.Holder)+" had already stepped down"
	}
	cd.store.answer(code, why)
}

// cause briefly describes why the next term begins. A handover implies that the new holder has all
// acknowledged writes. If the election cannot prove this, the change is recorded as a failover,
// even if a handover was requested. If the last grant holder was never promoted, reaching the end
// of its WAL is not proof, because the primary before it may have written more.
func (cd *candidacy) cause() string {
	r := &cd.c.Reign
	switch {
	case r.Term == 0:
		return "first primary"
	case cd.election.Loss.Kind != LossSafe:
		return causeFailover
	case cd.c.Pause.Starting && !cd.changeRequested():
		return causeStarted
	case cd.c.RequestRev != 0 && cd.c.Request.Cause != "" && r.To == cd.in.Self.Name:
		return cd.c.Request.Cause
	case cd.c.RequestRev != 0 && (r.To == cd.in.Self.Name || cd.c.Request.Kind == RequestFailover):
		return cd.c.Request.Kind.String()
	case cd.c.RequestRev == 0 && r.Holder == cd.in.Self.Name && r.Promoted:
		return causeReelected
	case cd.c.RequestRev == 0 && r.Failure != FailureNone: // even if the former primary stopped cleanly
		return causeFailover
	case r.To == cd.in.Self.Name, r.Released && r.Exact && !r.Failed:
		return "handed over"
	}
	return causeFailover
}

// causeFailover is the cause of a term that began without a prepared handover, after a failure or
// on request.
const causeFailover = "failover"

// causeReelected is the cause of a term in which an election gave the last primary its role back.
const causeReelected = "re-elected"

// requireSameVotes makes a transaction fail if a member's status has changed since the election.
func (cd *candidacy) requireSameVotes(txn *dcs.Txn) {
	if cd.election == nil {
		return
	}
	k, against := cd.keys(), needsPromises(cd.c)
	for i := range cd.c.Members {
		m := &cd.c.Members[i]
		if against && m.Status.Final != cd.c.Reign.Term+1 && m.Name != cd.c.Reign.Holder {
			continue // the election does not rely on this member's promise, and its status may change often
		}
		if m.Name != cd.in.Self.Name {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
}

// lastFailure returns the failure that ended the latest term according to the records, or FailureNone
// after a planned release.
func (cd *candidacy) lastFailure() Failure {
	r := &cd.c.Reign
	switch old := cd.c.Member(r.Holder); {
	case r.Term == 0:
		return FailureNone
	case r.Released && r.Failed:
		return FailurePromotion
	case r.Released:
		return r.Failure
	case needsPromises(cd.c) && old != nil && old.Alive():
		return FailureHang // the primary's manager is running, but the standbys receive nothing
	}
	return FailureNode
}

// changesPrimary reports whether taking the grant would replace a failed primary without an
// operator's request. The last holder may take the grant back, because that changes no role.
func (cd *candidacy) changesPrimary() bool {
	return cd.c.Reign.Holder != cd.in.Self.Name && !cd.changeRequested() && cd.lastFailure() != FailureNone
}

// automatic reports whether taking the grant would be an automatic failover.
func (cd *candidacy) automatic() bool { return cd.changesPrimary() && !cd.c.Approved() }

// mayFailOver reports whether this member, the best candidate, may take the grant now. An automatic
// failover may need approval. If the failover limit refuses the failover, the member pauses
// the cluster instead.
func (cd *candidacy) mayFailOver() bool {
	if !cd.automatic() {
		return true
	}
	return !cd.set.Approve && (!cd.failoverLimit().refuses(cd.election.Loss) || cd.c.Paused())
}

// deferFailover handles a failover that may not proceed. It reports that approval is needed or, if the
// failover limit has been reached, pauses the cluster.
func (cd *candidacy) deferFailover() {
	if !cd.set.Approve {
		_, oldest := failoverLog(cd.c.Failovers).recent(cd.in.View.Wall, cd.set.FailoverWindow)
		cd.pauseCluster(oldest)
		return
	}
	cd.election.Hold = HoldApproval
	if cd.engine.failures == 0 {
		cd.setProblem(cause.NeedsApproval, HoldApproval.problem())
	}
}

// pauseCluster pauses the cluster until the oldest failover no longer counts toward the failover
// limit. The transaction fails if any record that it depends on has changed.
func (cd *candidacy) pauseCluster(oldest int64) {
	if !cd.store.ready() {
		return
	}
	k := cd.keys()
	cd.store.commit(ActPause, dcs.Txn{
		If: []dcs.Cond{
			{Key: k.pause(), Modified: cd.c.PauseRev}, {Key: k.reign(), Modified: cd.c.ReignRev},
			{Key: k.failovers(), Modified: cd.c.FailoversRev}, {Key: k.request(), Modified: cd.c.RequestRev},
		},
		Then: []dcs.Op{{Key: k.pause(), Value: encode(Pause{
			Reason: failoverLog(cd.c.Failovers).pauseReason(cd.in.View.Wall, cd.set.FailoverWindow), By: string(cd.in.Self.Name), Wall: cd.in.View.Wall,
			Until: oldest + int64(cd.set.FailoverWindow), Automatic: true,
		})}},
	})
}

// logFailover adds a failover log entry to the transaction that takes the grant. It also makes the
// transaction conditional on the records that allowed the failover: the limit, the approval, and
// this member's downtime.
func (cd *candidacy) logFailover(txn *dcs.Txn, next *Reign) {
	if cd.election == nil {
		return
	}
	k, failure := cd.keys(), cd.lastFailure()
	if me := cd.c.Member(cd.in.Self.Name); me != nil {
		txn.If = append(txn.If, dcs.Cond{Key: k.downtime(me.Name), Modified: me.DowntimeRev})
	}
	if cd.automatic() {
		txn.If = append(txn.If, dcs.Cond{Key: k.settings(), Modified: cd.c.SettingsRev}, dcs.Cond{Key: k.request()})
	}
	if failure == FailureNone {
		return
	}
	cd.c.remember(k, txn, Failover{
		Term: next.Term, From: cd.c.Reign.Holder, To: next.Holder, Failure: failure, Automatic: cd.automatic(), Wall: next.Wall,
	})
}
