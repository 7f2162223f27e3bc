// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements the first step of a decision, which updates the node's in-memory state from
// the outcomes of actions, the records and the observation.

// absorb records the outcome of an action in the node's in-memory state.
func (d *decider) absorb(o *Outcome) {
	f := &d.m.Flights[o.Kind.Lane()]
	if f.ID != o.ID {
		return // the action was abandoned; the next observation will show any effect
	}
	*f = Flight{}
	if o.Fault == FaultLeaseGone {
		d.loseSession()
	}
	switch o.Kind.Lane() {
	case LaneRenew:
		d.absorbRenew(o)
	case LaneStore:
		d.absorbStore(o)
	case LaneEngine:
		if o.Kind != ActKick || d.m.State == StateJoining { // ActKick fences another host and does not change this server
			d.discardObservation()
		}
		d.absorbEngine(o)
	case LaneGuard:
		d.absorbGuard(o)
	case LaneAsk:
		switch {
		case o.Kind == ActSeek && o.ID == d.m.Successor.Flight:
			d.absorbSuccessor(o)
		case o.Kind == ActSeek:
			d.absorbSeek(o)
		case o.Kind == ActPledge:
			d.absorbPledges(o)
		default:
			d.absorbAsk(o)
		}
	case LaneStop:
		d.absorbStop(o)
	}
}

func (d *decider) absorbRenew(o *Outcome) {
	switch {
	case o.Kind == ActLease && d.m.Lease != 0 && (d.m.GrantRev != 0 || d.inProgress(ActAcquire)):
		// This lease was requested for changed settings but arrived too late: the grant may already be
		// bound to the current lease. The new one expires unused.
	case o.Kind == ActLease && o.Result == ResultDone:
		d.m.Lease, d.m.LeaseSent = o.Lease, o.Began
		d.m.LeaseTTL, d.m.LeaseMargin = d.m.AskedTTL, d.m.AskedMargin
		d.m.RenewAt = o.Began.Add(d.heartbeat())
		d.m.SessionRev, d.m.Loaded = 0, false
	case o.Kind == ActRenew && o.Result == ResultDone:
		d.m.LeaseSent = max(d.m.LeaseSent, o.Began) // R1: count the lease's lifetime from when the renewal was sent
		d.m.RenewAt = o.Began.Add(d.heartbeat())
	case o.Kind == ActRevoke && o.Result == ResultDone:
		d.loseSession()
		d.m.Revoked = true
	default:
		d.m.RenewAt = d.now.Add(d.set.StoreLimit / 4)
	}
}

// loseSession forgets an expired lease and everything that was bound to it.
func (d *decider) loseSession() {
	d.m.Lease, d.m.SessionRev = 0, 0
	d.m.Loaded = false
}

func (d *decider) absorbStore(o *Outcome) {
	if o.Result != ResultDone {
		d.m.NeedLoad = true
		d.m.StoreAt = d.storeAgain(o.Fault)
		if o.Kind == ActAcquire && o.Result != ResultUncertain && d.m.State == StateStarting && d.adopting() {
			d.m.Taking = 0 // the transaction definitely did not commit
			if o.Fault == FaultNote {
				d.m.NoteWhy = o.Detail
			}
		}
		if o.Kind == ActSyncRules && o.Result == ResultUncertain {
			d.m.RulesDoubt = true
		}
		return
	}
	switch o.Kind {
	case ActIdentify, ActSyncRules, ActReign, ActAnswer, ActPause, ActExpire, ActDue, ActShadow, ActMinority, ActResources, ActNodes:
		d.m.Wrote, d.m.StoreAt = o.Revision, d.now.Add(d.set.StoreLimit/10)
	}
	switch o.Kind {
	case ActLoad:
		d.m.NeedLoad, d.m.Wrote = false, 0
		d.m.Loaded = d.m.SessionRev != 0
	case ActConfirm:
		// The caller put the result of the read into the view before this decision, unless the read
		// showed that the store has lost records.
		d.m.Confirmed = d.c.Revision >= o.Revision && d.holding() && d.grantMine() && d.c.Grant.Term == d.m.Term
		d.m.ConfirmAt = o.Began
	case ActOpenSession:
		d.m.SessionRev = o.Revision
	case ActAcquire:
		d.noteTaken(o.Revision, d.m.Taking)
	case ActRelease:
		d.m.GaveBack, d.m.GaveRev = true, o.Revision
	case ActResources:
		d.m.Storage.Mine = d.m.Storage.Asked
	case ActReign:
		d.m.ReignRev, d.m.Quorum = o.Revision, d.m.AskedQuo
	case ActPublish:
		d.m.WritesFor = d.m.Publishing.WritesFor
		d.m.Published, d.m.PublishedAt, d.m.PublishedRev = d.m.Publishing, d.now, o.Revision
		if d.m.Published.Final == 0 {
			d.m.Promised = 0
		}
	}
	switch k := o.Kind; {
	case k == ActAcquire, k == ActReign, k == ActSyncRules, k == ActConfirm && d.m.Confirmed, k == ActPublish && d.m.AskedOwn:
		d.m.OwnAt = max(d.m.OwnAt, o.Began) // the store has confirmed that this node holds the grant
	}
}

// storeAgain returns when to retry after a store failure. Most failures are followed by a pause. A
// conflict only means that another member wrote first, and its write can be read immediately, so an
// election need not wait. At most three consecutive conflicts are retried without a pause.
func (d *decider) storeAgain(f Fault) Instant {
	const atOnce = 3
	pause := d.set.StoreLimit / 10
	if f != FaultConflict {
		return d.now.Add(pause)
	}
	d.m.Conflicts = max(d.m.Conflicts, d.now).Add(pause)
	return max(d.now, d.m.Conflicts.Add(-atOnce*pause))
}

func (d *decider) absorbEngine(o *Outcome) {
	if o.Result == ResultDone {
		d.m.Fails, d.m.EngineAt = 0, 0
		d.clearProblem()
	} else if !oneOf(o.Kind, ActCheckpoint, ActHook, ActFence, ActKick, ActCheck) {
		d.m.Fails++
		d.reportFailure(o)
		d.m.EngineAt = d.now.Add(backoff(d.m.Fails, d.set.Heartbeat))
	}
	if o.Result == ResultDone {
		switch o.Kind {
		case ActDetach:
			d.m.Detached = true
		case ActStart:
			d.m.Detached = d.m.Bare
		case ActSetSync:
			d.m.SyncDoubt, d.m.Adopted = false, 0
		}
	}
	switch o.Kind {
	case ActPromote:
		d.m.Promoted = d.m.Promoted || o.Result == ResultDone
		d.m.PromoFail = d.m.PromoFail || o.Result == ResultFailed || o.Result == ResultRefused
		d.noteShortPromotion(o)
	case ActStart:
		if d.restarting() {
			d.m.Job.Why = o.Detail
		}
		d.m.NeedsRejoin = d.m.NeedsRejoin || o.Fault == FaultNeedsRejoin
		d.m.ToldDown = false
		d.m.Confirmed = false
	case ActFollow:
		d.m.NeedsRejoin = d.m.NeedsRejoin || o.Fault == FaultNeedsRejoin
		d.noteFollowEnded()
	case ActRejoin:
		d.m.Rejoined = o.Result == ResultDone
		d.m.Job.absorbRejoin(o)
		d.absorbHold(o)
	case ActSetSync:
		// The change may still take effect and let this server commit without waiting for a
		// standby.
		d.m.Loose = d.m.Loose || (d.m.AskedAsync && o.Result == ResultUncertain)
	case ActCheckpoint:
		d.absorbCheckpoint(o)
	case ActCheck:
		d.absorbCheck(o)
	case ActHook:
		d.absorbHook(o)
	case ActFence:
		d.absorbFence(o)
	}
	d.absorbOwn(o)
}

func (d *decider) absorbHook(o *Outcome) {
	switch {
	case o.Result == ResultDone && d.m.State == StatePromoting:
		d.m.Hooked = HookPromote
	case o.Result == ResultDone:
		d.m.Hooked = HookSwitchover
	case d.m.State == StatePromoting:
		d.failPromotion("hook: " + o.Detail)
		d.m.Veto, d.m.Vetoes = "its promotion was vetoed: "+o.Detail, d.m.Vetoes+1
	default:
		d.vetoRequest("hook: " + o.Detail)
	}
}

// backoff returns the delay before a retry. The delay grows with the number of consecutive
// failures, from a tenth of a heartbeat to four heartbeats.
func backoff(fails int, heartbeat time.Duration) time.Duration {
	return min(heartbeat/10<<min(fails-1, 10), 4*heartbeat)
}

// noteTaken records that this node holds the grant for a term. It clears the memory of earlier
// terms, and starts the wait for an earlier primary to stop taking writes.
func (d *decider) noteTaken(at dcs.Revision, t Term) {
	m := &d.m
	m.GrantRev, m.Term, m.ReignRev, m.Confirmed, m.Pledge.Unleased = at, t, 0, false, false
	m.VouchedAt, m.AnsweredAt = 0, 0
	m.TookAt, m.Hush = d.now, max(m.Hush, d.now.Add(m.HushFor))
}

// learn updates the parts of the in-memory state that are derived from the current View.
func (d *decider) learn() {
	d.learnSession()
	if d.m.Wrote != 0 && d.c.Revision >= d.m.Wrote {
		d.m.Wrote, d.m.StoreAt = 0, 0
	}
	if d.grantMine() && d.c.GrantRev > d.m.GrantRev {
		d.noteTaken(d.c.GrantRev, d.c.Grant.Term) // the store's response was lost, but the record shows that this node got the grant
	}
	d.learnPledges()
	if d.in.View.Cluster != nil {
		d.learnRecords()
	}
	d.learnOwn()
}

// learnRecords updates the in-memory state that is derived from the store's records.
func (d *decider) learnRecords() {
	d.notePromotion()
	d.noteHeard()
	d.noteVouched()
	d.noteLag()
	order := max(d.c.PauseRev, d.c.RequestRev, d.c.ApprovalRev) // the latest operator action
	switch {
	case !d.vacant():
		d.m.FreeSince, d.m.FreeTerm = 0, d.c.Reign.Term+1
		if d.c.GrantRev != 0 {
			d.clearElectionProblem()
		}
	case d.m.FreeSince == 0 || d.m.FreeTerm != d.c.Reign.Term+1 || d.m.FreeMark != order:
		// Also restart the wait when a pause ends or a request or approval arrives, because the
		// other members only then begin to report their final positions.
		d.m.FreeSince, d.m.FreeTerm, d.m.FreeMark = d.now, d.c.Reign.Term+1, order
	}
	if d.m.Veto != "" && d.c.GrantRev != 0 && d.c.Reign.Promoted {
		d.clearVeto() // a primary exists
	}
	d.learnServer()
	d.noteReturn()
	d.noteApplied()
	d.noteReached()
	d.learnHold()
	d.warn(AlarmDuplicateName, d.duplicateAlarm())
}

// learnSession updates the session state from the store's records. The records take precedence over
// responses, because a response may have been lost, or another manager may have taken this member's
// name.
func (d *decider) learnSession() {
	if d.in.View.Cluster == nil || d.m.Lease == 0 {
		return
	}
	me := d.c.Member(d.in.Self.Name)
	if me != nil && me.StatusRev > d.m.PublishedRev && d.m.PublishedRev != 0 && !d.inProgress(ActPublish) {
		// A delayed status write has overwritten a newer one. Treat the stored status as the
		// published one, because that is what the other members see.
		d.m.Published, d.m.PublishedRev = me.Status, me.StatusRev
		if me.Status.Final == 0 && me.Status.Instance == d.in.Self.Instance {
			d.m.Promised = 0
		}
	}
	if (me == nil || me.StatusRev == 0) && d.m.PublishedRev != 0 && d.c.Revision > d.m.PublishedRev {
		d.m.Published = MemberStatus{} // the member was removed while offline and must publish its status again
	}
	if me != nil && d.m.State == StateStarting && me.Known && me.Status.Instance != d.in.Self.Instance {
		d.m.Returns = me.Status.State == StateStopping // the server was stopped with its manager, and restarts with it
		d.m.WasStandby = me.Status.State == StateStandby || me.Status.State == StateMainStandby || d.m.Returns
	}
	bound := me != nil && me.Alive() && me.Lease == d.m.Lease && me.Session.Instance == d.in.Self.Instance
	switch {
	case bound && me.SessionRev > d.m.SessionRev: // also applies if the session record was rewritten and the response was lost
		d.m.SessionRev = me.SessionRev
	case d.m.SessionRev != 0 && d.c.Revision >= d.m.SessionRev && !bound:
		d.m.SessionRev, d.m.Loaded = 0, false
	}
}

// learnServer tracks how long the server has been down, unresponsive or not streaming. A server
// that cannot be observed counts as unresponsive.
func (d *decider) learnServer() {
	if !d.in.View.ObsKnown && d.in.View.ObsBegan >= d.m.ObsAfter && d.m.SilentSince == 0 {
		d.m.SilentSince = d.in.View.ObsBegan
	}
	if d.c.Paused() {
		d.m.DownSince, d.m.SilentSince = 0, 0
	}
	if !d.fresh() {
		return
	}
	o := &d.in.View.Obs
	silent := o.Closed || (o.Running && !o.Answers && !d.recovering())
	d.m.DownSince = d.observedSince(d.m.DownSince, (!o.Running || d.recovering()) && !d.c.Paused())
	d.m.SilentSince = d.observedSince(d.m.SilentSince, silent && !d.c.Paused())
	d.learnStream()
	if o.Running {
		d.m.Returns = false
	}
}

// observedSince returns the time at which a condition became true, or 0 if it is false now. The
// since argument is the previous result, and the holds argument is the condition's value in the
// latest observation.
func (d *decider) observedSince(since Instant, holds bool) Instant {
	if !holds {
		return 0
	}
	return cmp.Or(since, d.in.View.ObsBegan)
}

// recovering reports whether the server rejects connections because it is in crash recovery. That
// does not count as unresponsive.
func (d *decider) recovering() bool {
	o := &d.in.View.Obs
	return o.Running && !o.Answers && o.Recovering
}

// Taking describes how a node acquired its latest grant. This information is recorded in the
// cluster's history.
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
func (d *decider) noteTaking() {
	t := Taking{LSN: d.in.View.Obs.LSN, Stopped: d.in.Self.CanSave && !d.in.View.Obs.Running}
	if d.election != nil && d.m.FreeSince != 0 {
		t.Free, t.Table, t.Forced = d.m.FreeSince, recorded(d.election.Verdicts), d.election.Forced
		if d.m.Sign != 0 && d.c.Reign.Term != 0 {
			t.Phases.Detected = max(t.Free.Sub(d.m.Sign), 0)
		}
		// A server that is shutting down still responds to its standbys, but not to clients.
		t.Phases.Detected = max(t.Phases.Detected, d.c.Reign.Shutdown)
	}
	d.m.Took = t
}

// termEntry returns the history entry for the term that r describes.
func (d *decider) termEntry(r Reign) TermEntry {
	t := &d.m.Took
	r.name(nil)
	r.Lineage = ""
	return TermEntry{Reign: r, LSN: max(t.LSN, d.m.Start), Candidates: t.Table, Forced: t.Forced, Phases: t.Phases}
}

// The following functions determine when and how often a node observes its server.

// heartbeat returns the renewal interval: the configured one, but at most a third of the current
// lease's TTL.
func (d *decider) heartbeat() time.Duration {
	if d.m.LeaseTTL == 0 {
		return d.set.Heartbeat
	}
	return min(d.set.Heartbeat, d.m.LeaseTTL/3)
}
