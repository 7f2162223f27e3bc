// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"math"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// The first step of a decision: update the memory from the outcomes of actions, the records and the
// observation.

// absorb records the outcome of an action in the memory.
func (d *decider) absorb(o *Outcome) {
	f := &d.m.Flights[o.Kind.Lane()]
	if f.ID != o.ID {
		return // abandoned earlier; the next observation shows its effect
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
		if o.Kind != ActKick || d.m.State == StateJoining { // a kick affects another host, not this server
			d.m.ObsAfter, d.m.ObserveAt = d.now, d.now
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
		d.m.ObsAfter = d.now
		d.m.ObserveAt = d.now
		if o.Result == ResultDone {
			d.m.Stopped = true
		} else {
			if d.m.StopMode == StopKill || d.ending() { // all modes have been tried, or only one is allowed
				d.m.StopAt = d.now.Add(d.set.Heartbeat / 10)
			}
			d.m.StopMode = min(d.m.StopMode+1, StopKill)
			d.m.Problem = o.Kind.String() + ": " + o.Detail
		}
	}
}

func (d *decider) absorbRenew(o *Outcome) {
	switch {
	case o.Kind == ActLease && d.m.Lease != 0 && (d.m.GrantRev != 0 || d.flying(ActAcquire)):
		// This lease was requested for changed settings but arrived too late: the grant is, or may
		// be, bound to the current lease. The new one expires unused.
	case o.Kind == ActLease && o.Result == ResultDone:
		d.m.Lease, d.m.LeaseSent = o.Lease, o.Began
		d.m.LeaseTTL, d.m.LeaseMargin = d.m.AskedTTL, d.m.AskedMargin
		d.m.RenewAt = o.Began.Add(d.heartbeat())
		d.m.SessionRev, d.m.Loaded = 0, false
	case o.Kind == ActRenew && o.Result == ResultDone:
		d.m.LeaseSent = max(d.m.LeaseSent, o.Began) // R1: measured from the time of sending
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
			d.m.Taking = 0 // it certainly did not happen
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
		// The caller put the result of the read into the view before this decision.
		d.m.Confirmed = d.holding() && d.grantMine() && d.c.Grant.Term == d.m.Term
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
		d.m.Fails, d.m.Problem, d.m.EngineAt = 0, "", 0
	} else if o.Kind != ActCheckpoint && o.Kind != ActHook && o.Kind != ActFence && o.Kind != ActKick && o.Kind != ActCheck {
		d.m.Fails++
		d.m.Problem = o.Kind.String() + ": " + o.Detail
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
		d.m.DrySince = d.now
	case ActRejoin:
		d.m.Rejoined = o.Result == ResultDone
		d.m.Job.absorbRejoin(o)
		d.absorbHold(o)
	case ActSetSync:
		// The change may still take effect and let this server acknowledge writes alone.
		d.m.Loose = d.m.Loose || d.m.AskedAsync && o.Result == ResultUncertain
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
		d.m.PromoFail, d.m.Problem = true, "hook: "+o.Detail
		d.m.Veto, d.m.Vetoes = "its promotion was vetoed: "+o.Detail, d.m.Vetoes+1
	default:
		d.m.HandTo, d.m.Problem = "", "hook: "+o.Detail
		d.m.Hooked = HookNone
		d.m.HandSince = -1 // refused; the answer gives the reason
	}
}

// backoff grows with the number of consecutive failures, from a tenth of a heartbeat to four
// heartbeats.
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

// learn updates the derived part of the memory from the view.
func (d *decider) learn() {
	d.learnSession()
	if d.m.Wrote != 0 && d.c.Revision >= d.m.Wrote {
		d.m.Wrote, d.m.StoreAt = 0, 0
	}
	if d.grantMine() && d.c.GrantRev > d.m.GrantRev {
		d.noteTaken(d.c.GrantRev, d.c.Grant.Term) // the response to the acquisition was lost, but the record shows it
	}
	d.learnPledges()
	if d.in.View.Cluster != nil {
		d.learnRecords()
	}
	d.learnOwn()
}

// learnRecords updates the memory that depends on the records.
func (d *decider) learnRecords() {
	d.notePromotion()
	d.noteHeard()
	d.noteVouched()
	d.noteLag()
	order := max(d.c.PauseRev, d.c.RequestRev, d.c.ApprovalRev) // the latest operator action
	switch {
	case !d.vacant():
		d.m.FreeSince, d.m.FreeTerm = 0, d.c.Reign.Term+1
		// If the former primary wins, no action of the engine follows that would clear it.
		if d.c.GrantRev != 0 && strings.HasPrefix(d.m.Problem, "no election: ") {
			d.m.Problem = ""
		}
	case d.m.FreeSince == 0 || d.m.FreeTerm != d.c.Reign.Term+1 || d.m.FreeMark != order:
		// Also restart the wait when a pause ends or a request or approval arrives, because the
		// other members only then begin to report their final positions.
		d.m.FreeSince, d.m.FreeTerm, d.m.FreeMark = d.now, d.c.Reign.Term+1, order
	}
	if d.m.Veto != "" && d.c.GrantRev != 0 && d.c.Reign.Promoted {
		if d.m.Problem == d.m.Veto {
			d.m.Problem = ""
		}
		d.m.Veto, d.m.Vetoes = "", 0 // a primary exists
	}
	d.learnServer()
	d.noteReturn()
	d.noteApplied()
	d.noteReached()
	d.learnHold()
}

// learnSession trusts the records over responses: a response may have been lost, and another
// manager may have taken the name.
func (d *decider) learnSession() {
	if d.in.View.Cluster == nil || d.m.Lease == 0 {
		return
	}
	me := d.c.Member(d.in.Self.Name)
	if me != nil && me.StatusRev > d.m.PublishedRev && d.m.PublishedRev != 0 && !d.flying(ActPublish) {
		// An older, unanswered status write reached the store after a newer one. Other members act
		// on what is stored.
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
	case bound && me.SessionRev > d.m.SessionRev: // also covers a second binding whose response was lost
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
	since := func(t *Instant, is bool) {
		switch {
		case !is:
			*t = 0
		case *t == 0:
			*t = d.in.View.ObsBegan
		}
	}
	since(&d.m.DownSince, (!o.Running || d.recovering()) && !d.c.Paused())
	since(&d.m.SilentSince, (o.Closed || (o.Running && !o.Answers && !d.recovering())) && !d.c.Paused())
	switch {
	case d.m.State != StateStandby:
		d.m.DryLSN, d.m.StillSince = 0, 0
	case o.LSN != d.m.DryLSN || d.m.StillSince == 0:
		d.m.DryLSN, d.m.StillSince = o.LSN, d.in.View.ObsBegan
	}
	since(&d.m.DrySince, !o.Streaming || d.streamsNothing() || o.NeedsRestart)
	if o.Recovering && !o.NeedsRestart {
		d.m.ReadAt = d.in.View.ObsBegan
	}
	if o.Streaming && !d.cascades() && (d.m.State == StateStandby || d.m.State == StateElecting) {
		d.m.Sign = max(d.m.Sign, d.in.View.ObsBegan.Add(-o.Silent))
	}
	if o.Running {
		d.m.Returns = false
	}
}

// recovering reports whether the server rejects connections because it is in crash recovery. That
// does not count as unresponsive.
func (d *decider) recovering() bool {
	o := &d.in.View.Obs
	return o.Running && !o.Answers && o.Recovering
}

// streamsNothing reports whether a standby that appears to be streaming receives nothing. Either it
// has no more WAL than at the last observation although its upstream had more, or it was not
// receiving before and still has no WAL of the latest timeline.
//
// This happens when the receiver keeps connecting and being rejected, because its WAL diverged at
// an earlier fork or the upstream has removed the next segment. The receiver's state depends on the
// moment of observation, and polling may be in step with its retries, so one cannot rely on
// eventually observing the failure.
func (d *decider) streamsNothing() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	if d.m.StillSince == 0 || d.in.View.ObsBegan <= d.m.StillSince || o.Timeline == 0 || !r.Promoted && !r.Main || d.leader() == nil {
		return false
	}
	up, newest := d.c.Member(o.Upstream), r.Timeline
	if r.Main { // the main standby follows the timelines of the other cluster's primaries
		newest = max(newest, d.leader().Status.Timeline)
	}
	return d.m.DrySince != 0 && o.Timeline < newest || up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline
}

// Taking describes how a node acquired its latest grant, for the history.
type Taking struct {
	Free   Instant    `json:"free,omitempty"` // when an election became possible
	LSN    LSN        `json:"lsn,omitempty"`
	Table  []Verdict  `json:"table,omitempty"`
	Forced bool       `json:"forced,omitempty"`
	Phases TermPhases `json:"phases,omitzero"`
}

// noteTaking records the facts on which an acquisition is based.
func (d *decider) noteTaking() {
	t := Taking{LSN: d.in.View.Obs.LSN}
	if d.election != nil && d.m.FreeSince != 0 {
		t.Free, t.Table, t.Forced = d.m.FreeSince, recorded(d.election.Verdicts), d.election.Forced
		if d.m.Sign != 0 && d.c.Reign.Term != 0 {
			t.Phases.Detected = max(t.Free.Sub(d.m.Sign), 0)
		}
	}
	d.m.Took = t
}

// termEntry returns the history entry for a reign.
func (d *decider) termEntry(r Reign) TermEntry {
	t := &d.m.Took
	r.name(nil)
	return TermEntry{Reign: r, LSN: max(t.LSN, d.m.Start), Candidates: t.Table, Forced: t.Forced, Phases: t.Phases}
}

// When and how often a node observes its server.

// look schedules the next observation. One process may run thousands of idle nodes, whose main cost
// is waking up, so an observation is moved slightly to coincide with a lease renewal.
func (d *decider) look() {
	if d.m.State == StateStopped || !d.idle(LaneObserve) {
		return
	}
	every := d.lookEvery()
	due := min(d.m.ObserveAt, d.in.View.ObsBegan.Add(every))
	if d.in.View.ObsKnown && d.m.ObserveAt == 0 {
		due = d.in.View.ObsBegan.Add(every)
	}
	renew, near := &d.m.Flights[LaneRenew], every/2+1
	renewed := renew.ID != 0 && renew.Kind == ActRenew && renew.Begun == d.now && due.Sub(d.now) < near
	if idles := every == d.set.Heartbeat; d.now < due && !(idles && renewed) {
		if next := d.m.RenewAt; idles && renew.ID == 0 && d.m.Lease != 0 && due < next && next.Sub(due) < near {
			due = next
		}
		d.at(due)
		return
	}
	d.m.ObserveAt = math.MaxInt64
	d.order(Action{Kind: ActObserve, Limit: d.set.StoreLimit})
}

// lookEvery returns the observation interval: one heartbeat, or less while a change must be
// detected sooner.
func (d *decider) lookEvery() time.Duration {
	const soon, usual = 20 * time.Millisecond, 200 * time.Millisecond
	m, r, every := &d.m, &d.c.Reign, d.observeInterval(d.set.Heartbeat)
	if w, ok := d.watchful(); ok {
		every = min(every, w)
	}
	if g := d.set.Durability.Degrade; g != 0 && m.State == StatePrimary {
		every = min(every, max(g/10, usual)) // detect in time that too few standbys keep up
	}
	if m.State == StatePrimary && m.WritesFor != 0 && d.now >= d.ownStale() {
		every = min(every, d.set.SuspectAfter/2) // only the standbys vouch for this primary
	}
	// Writes are blocked while the rest of the WAL is on its way to the target of a handover.
	awaitsWAL := m.State == StateElecting && m.FreeSince != 0 && r.Released && r.To == d.in.Self.Name &&
		d.in.View.Obs.LSN < r.End && d.now < m.FreeSince.Add(d.set.ElectionWait)
	switch {
	case awaitsWAL, m.State == StatePrimary && m.Adopted != 0:
		return min(every, soon)
	case !d.inTransition():
		return every
	}
	// The processes of a killed server usually disappear within milliseconds, and only then can it
	// be started. Poll quickly at first, then back off.
	since := max(m.DownSince, m.SilentSince)
	serves := d.set.Arbitration == ArbitrationGrant && (m.State == StatePrimary || m.State == StateStandby)
	if since == 0 || !serves || !d.idle(LaneEngine) { // an engine action is followed by an observation anyway
		return min(every, usual)
	}
	return min(every, max(d.now.Sub(since)/4, soon), usual)
}

// inTransition reports whether the server is changing state and should be observed more often.
func (d *decider) inTransition() bool {
	o := &d.in.View.Obs
	switch d.m.State {
	case StateStarting:
		return d.m.BlindSince != 0
	case StateElecting, StatePromoting:
		return true
	case StateStandby:
		return d.leader() != nil && !o.Streaming || d.owesIndex()
	case StateMinority, StateHeld, StateJoining:
		return true
	case StateMainStandby:
		return !o.Streaming && d.source().attachTo().Address != "" || d.m.HandID != ""
	case StatePrimary:
		return !o.Running || !o.Answers || d.m.HandID != "" || d.m.SyncLSN != 0 || len(d.c.Rules) > 1
	}
	return false
}

// heartbeat returns the renewal interval: the configured one, but at most a third of the current
// lease's TTL.
func (d *decider) heartbeat() time.Duration {
	if d.m.LeaseTTL == 0 {
		return d.set.Heartbeat
	}
	return min(d.set.Heartbeat, d.m.LeaseTTL/3)
}
