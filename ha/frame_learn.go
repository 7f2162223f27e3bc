// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"math"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// What a decision begins with: the ends of actions, the records and the look at
// the server become memory.

// absorb turns the end of an action into memory.
func (d *decider) absorb(o *Outcome) {
	f := &d.m.Flights[o.Kind.Lane()]
	if f.ID != o.ID {
		return // given up before; its effect shows in what is observed next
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
		if o.Kind != ActKick || d.m.State == StateJoining { // that is about another host, and its own runs on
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
			if d.m.StopMode == StopKill || d.ending() { // each mode had its try, or there is only one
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
		// Made for changed settings, and too late: the grant is, or may be,
		// bound to the lease at hand. The new one runs out unused.
	case o.Kind == ActLease && o.Result == ResultDone:
		d.m.Lease, d.m.LeaseSent = o.Lease, o.Began
		d.m.LeaseTTL, d.m.LeaseMargin = d.m.AskedTTL, d.m.AskedMargin
		d.m.RenewAt = o.Began.Add(d.heartbeat())
		d.m.SessionRev, d.m.Loaded = 0, false
	case o.Kind == ActRenew && o.Result == ResultDone:
		d.m.LeaseSent = max(d.m.LeaseSent, o.Began) // R1: counted from the sending
		d.m.RenewAt = o.Began.Add(d.heartbeat())
	case o.Kind == ActRevoke && o.Result == ResultDone:
		d.loseSession()
		d.m.Revoked = true
	default:
		d.m.RenewAt = d.now.Add(d.set.StoreLimit / 4)
	}
}

// loseSession forgets a lease that has ended: everything bound to it is gone.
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
		// The shell put what was read into the view before this decision.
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
		d.m.OwnAt = max(d.m.OwnAt, o.Began) // the store has said that the grant is this node's
	}
}

// storeAgain is when the store is asked again after a failure: after a pause, but
// for a conflict. That only says that somebody else was quicker; what he wrote can
// be read at once, and an election must not wait for a member that has just told
// of its server. No more than three conflicts in a row are answered like that.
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
		// It may still arrive, and let this server acknowledge alone.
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
		d.m.HandSince = -1 // refused: the answer says why
	}
}

// backoff grows with the failures in a row, from a tenth of a heartbeat to
// four of them.
func backoff(fails int, heartbeat time.Duration) time.Duration {
	return min(heartbeat/10<<min(fails-1, 10), 4*heartbeat)
}

// noteTaken notes that this node has the grant of a term. What was known of an earlier term
// counts no more, and the wait begins until an earlier primary has ceased to take writes.
func (d *decider) noteTaken(at dcs.Revision, t Term) {
	m := &d.m
	m.GrantRev, m.Term, m.ReignRev, m.Confirmed, m.Pledge.Unleased = at, t, 0, false, false
	m.VouchedAt, m.AnsweredAt = 0, 0
	m.TookAt, m.Hush = d.now, max(m.Hush, d.now.Add(m.HushFor))
}

// learn keeps the derived part of the memory in step with what is seen.
func (d *decider) learn() {
	d.learnSession()
	if d.m.Wrote != 0 && d.c.Revision >= d.m.Wrote {
		d.m.Wrote, d.m.StoreAt = 0, 0
	}
	if d.grantMine() && d.c.GrantRev > d.m.GrantRev {
		d.noteTaken(d.c.GrantRev, d.c.Grant.Term) // the answer to an acquisition was lost; the record tells
	}
	d.learnPledges()
	if d.in.View.Cluster != nil {
		d.learnRecords()
	}
	d.learnOwn()
}

// learnRecords follows what only the records give a meaning.
func (d *decider) learnRecords() {
	d.notePromotion()
	d.noteHeard()
	d.noteVouched()
	d.noteLag()
	order := max(d.c.PauseRev, d.c.RequestRev, d.c.ApprovalRev) // the newest word of an operator
	switch {
	case !d.vacant():
		d.m.FreeSince, d.m.FreeTerm = 0, d.c.Reign.Term+1
		// If the former primary wins, no action of the engine follows that would clear it.
		if d.c.GrantRev != 0 && strings.HasPrefix(d.m.Problem, "no election: ") {
			d.m.Problem = ""
		}
	case d.m.FreeSince == 0 || d.m.FreeTerm != d.c.Reign.Term+1 || d.m.FreeMark != order:
		// Also when a pause ends, or an order or approval comes: only now do the others
		// begin to fix their positions, and they get the time for it.
		d.m.FreeSince, d.m.FreeTerm, d.m.FreeMark = d.now, d.c.Reign.Term+1, order
	}
	if d.m.Veto != "" && d.c.GrantRev != 0 && d.c.Reign.Promoted {
		if d.m.Problem == d.m.Veto {
			d.m.Problem = ""
		}
		d.m.Veto, d.m.Vetoes = "", 0 // somebody is primary
	}
	d.learnServer()
	d.noteReturn()
	d.noteApplied()
	d.noteReached()
	d.learnHold()
}

// learnSession believes the records more than an answer: one may have been
// lost, and a name may be taken away.
func (d *decider) learnSession() {
	if d.in.View.Cluster == nil || d.m.Lease == 0 {
		return
	}
	me := d.c.Member(d.in.Self.Name)
	if me != nil && me.StatusRev > d.m.PublishedRev && d.m.PublishedRev != 0 && !d.flying(ActPublish) {
		// An older status whose answer never came has reached the store after a
		// newer one. What the records say is what the others go by.
		d.m.Published, d.m.PublishedRev = me.Status, me.StatusRev
		if me.Status.Final == 0 && me.Status.Instance == d.in.Self.Instance {
			d.m.Promised = 0
		}
	}
	if (me == nil || me.StatusRev == 0) && d.m.PublishedRev != 0 && d.c.Revision > d.m.PublishedRev {
		d.m.Published = MemberStatus{} // it was removed while it was away, and has to say again who it is
	}
	if me != nil && d.m.State == StateStarting && me.Known && me.Status.Instance != d.in.Self.Instance {
		d.m.Returns = me.Status.State == StateStopping // its server was stopped with its node, and comes back with it
		d.m.WasStandby = me.Status.State == StateStandby || me.Status.State == StateMainStandby || d.m.Returns
	}
	bound := me != nil && me.Alive() && me.Lease == d.m.Lease && me.Session.Instance == d.in.Self.Instance
	switch {
	case bound && me.SessionRev > d.m.SessionRev: // also a second binding whose answer was lost
		d.m.SessionRev = me.SessionRev
	case d.m.SessionRev != 0 && d.c.Revision >= d.m.SessionRev && !bound:
		d.m.SessionRev, d.m.Loaded = 0, false
	}
}

// learnServer follows how long the server has been down, silent or dry. A
// server that cannot even be looked at counts as silent.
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

// recovering reports whether the server says that it lets nobody in yet, because it
// reads its WAL after a crash: that is no silence.
func (d *decider) recovering() bool {
	o := &d.in.View.Obs
	return o.Running && !o.Answers && o.Recovering
}

// streamsNothing reports whether a standby that shows as streaming gets nothing: it has no
// more WAL than at the last look, and its upstream had more before; or it could
// receive no WAL before, and still has none of the newest timeline. Its receiver
// connects and is turned away again and again, because its WAL left the
// upstream's at an earlier fork or the upstream has removed what comes next. What
// receivers show depends on the moment of the look, and looks may be in step with
// them: so it is not enough that some look shows the truth.
func (d *decider) streamsNothing() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	if d.m.StillSince == 0 || d.in.View.ObsBegan <= d.m.StillSince || o.Timeline == 0 || !r.Promoted && !r.Main || d.leader() == nil {
		return false
	}
	up, newest := d.c.Member(o.Upstream), r.Timeline
	if r.Main { // it takes over what the other cluster's primaries begin
		newest = max(newest, d.leader().Status.Timeline)
	}
	return d.m.DrySince != 0 && o.Timeline < newest || up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline
}

// Taking is how a node came to its newest grant, kept for the record.
type Taking struct {
	Free   Instant    `json:"free,omitempty"` // when an election could be held
	LSN    LSN        `json:"lsn,omitempty"`
	Table  []Verdict  `json:"table,omitempty"`
	Forced bool       `json:"forced,omitempty"`
	Phases TermPhases `json:"phases,omitzero"`
}

// noteTaking notes what an acquisition stands on.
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

// termEntry is what history keeps of the reign.
func (d *decider) termEntry(r Reign) TermEntry {
	t := &d.m.Took
	r.name(nil)
	return TermEntry{Reign: r, LSN: max(t.LSN, d.m.Start), Candidates: t.Table, Forced: t.Forced, Phases: t.Phases}
}

// When a node looks at its server, and how often.

// look orders the next observation. One process may run thousands of idle nodes, and being
// woken is what they cost: so they look a little early, or late, when they renew their lease.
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

// lookEvery is how often the server is looked at: once in a heartbeat, and more often while
// something has to be known sooner.
func (d *decider) lookEvery() time.Duration {
	const soon, usual = 20 * time.Millisecond, 200 * time.Millisecond
	m, r, every := &d.m, &d.c.Reign, d.observeInterval(d.set.Heartbeat)
	if w, ok := d.watchful(); ok {
		every = min(every, w)
	}
	if g := d.set.Durability.Degrade; g != 0 && m.State == StatePrimary {
		every = min(every, max(g/10, usual)) // whether too few standbys keep up is known no later
	}
	if m.State == StatePrimary && m.WritesFor != 0 && d.now >= d.ownStale() {
		every = min(every, d.set.SuspectAfter/2) // only the standbys vouch for this primary
	}
	// Nobody can write while the rest of the WAL is on its way to the heir of a hand-over.
	awaitsWAL := m.State == StateElecting && m.FreeSince != 0 && r.Released && r.To == d.in.Self.Name &&
		d.in.View.Obs.LSN < r.End && d.now < m.FreeSince.Add(d.set.ElectionWait)
	switch {
	case awaitsWAL, m.State == StatePrimary && m.Adopted != 0:
		return min(every, soon)
	case !d.inTransition():
		return every
	}
	// What a killed server leaves behind is gone after some milliseconds, as a rule, and only
	// then can it be started: so the first looks come soon, and the others ever later.
	since := max(m.DownSince, m.SilentSince)
	serves := d.set.Arbitration == ArbitrationGrant && (m.State == StatePrimary || m.State == StateStandby)
	if since == 0 || !serves || !d.idle(LaneEngine) { // what the engine does now ends with a look
		return min(every, usual)
	}
	return min(every, max(d.now.Sub(since)/4, soon), usual)
}

// inTransition reports whether the server is on its way somewhere, so that it is
// looked at more often.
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

// heartbeat is how often the lease is renewed: as the settings say, but
// never more seldom than the session's own time to live allows.
func (d *decider) heartbeat() time.Duration {
	if d.m.LeaseTTL == 0 {
		return d.set.Heartbeat
	}
	return min(d.set.Heartbeat, d.m.LeaseTTL/3)
}
