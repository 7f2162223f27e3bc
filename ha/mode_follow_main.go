// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/dcs"

// This file implements the duties of a main standby.

func (d sourceArbiter) enter(s State, why Trigger) {
	if s != StateMainStandby {
		d.grantArbiter.enter(s, why)
		return
	}
	d.remote.source = SourceMemory{AskAt: d.now}
	d.rejoin.reset()
	d.stopper.forgetStop()
	d.handover.forget()
	d.lock.adoptStored()
}

func (d sourceArbiter) duty() {
	switch d.state {
	case StateElecting:
		d.takeMain()
	case StateMainStandby:
		if d.isStandbyCluster() { // otherwise the cluster was just promoted
			d.dutyMain()
		}
	default:
		d.grantArbiter.duty()
	}
}

// dutyMain keeps the server streaming from the other cluster.
func (d sourceArbiter) dutyMain() {
	if d.c.Revision < d.lock.revision || d.lock.releasedRev > d.lock.revision {
		return // the state is about to change
	}
	d.remote.seek(d.c.other().Addresses)
	if me := d.c.Member(d.in.Self.Name); me != nil && me.OrderRev != 0 {
		d.job.reply(me, AnswerRefused, "it is the main standby; switch over first")
		return
	}
	switch next := d.nextMain(); {
	case d.c.Pause.Stopped: // it then stops like any standby, and is the first candidate at the start
		d.giveMain("", false)
	case d.in.View.Closing:
		d.giveMain(next, false)
	case next != "" && d.mainLost():
		d.giveMain(next, true)
	default:
		d.considerMain(next)
		if d.server.responds() {
			d.finishStart(d.lock.revision)
		}
	}
}

// mainLost reports whether this member must give up the main standby role because its server does
// not restart or respond. A member that has only just taken the role waits first. Otherwise, if the
// other servers are also unhealthy, the role would keep moving between members.
func (d sourceArbiter) mainLost() bool {
	if !d.server.fresh() || d.engine.mustNotStartServer() || !d.lasts(d.since, d.set.RejoinAfter) {
		return false
	}
	// openGauss must restart to follow another cluster, so allow time for that. Moving the role
	// would not help, because the next server would have to restart too.
	if at := d.remote.source.FollowedAt; at != 0 && !d.reached(at.Add(d.set.PromoteLimit)) {
		return false
	}
	return d.lasts(d.server.downSince, d.jobStatus.restartLimit()) || d.lasts(d.server.silentSince, d.set.HangLimit)
}

// giveMain releases the grant. The server keeps running: it accepts no writes, so it need not be
// stopped first.
func (d sourceArbiter) giveMain(to MemberID, lost bool) {
	if !d.store.ready() {
		return
	}
	r := d.c.Reign
	r.Released = true
	r.To = d.namedSuccessor(to)
	r.Lost = lost
	d.store.commit(ActRelease, d.lock.releaseTxn(r))
}

// feedMain makes the server stream from the other cluster, using the least intrusive action that
// works.
func (d sourceArbiter) feedMain() {
	o, s := &d.in.View.Obs, &d.remote.source
	if d.rejoin.done {
		d.rejoin.reset()
		s.StillAt = 0
	}
	if d.session.revision == 0 || !d.engine.ready() || s.LookedAt == 0 {
		return
	}
	if o.Answers {
		s.FollowedAt = 0
	}
	d.noteCannotFollow()
	up := Upstream{TakeOver: d.takesOver()}
	best := d.remote.attachTo()
	if best.Address != "" && !d.rejoin.needed {
		up = d.sourceServer(best.Address)
	}
	needsCopy := oneOf(o.Data, DataNone, DataBroken) || d.data.replaceable()
	switch {
	case needsCopy || (d.remote.stalled() && !d.remote.keepsWrites()):
		if best.Address != "" {
			d.orderRejoin(Action{Upstream: d.sourceServer(best.Address), Term: d.lock.term, Limit: longLimit})
		}
	case d.engine.mustNotStartServer() && !o.Running:
	case !o.Running:
		d.engine.start(Action{Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})
	case !o.Answers:
	case o.Untaken:
		d.takeOverMain(up)
	case up.Address != "" && (o.Address != up.Address || o.Upstream != ""):
		s.FollowedAt = d.now
		d.follow(Action{Upstream: up, Limit: d.set.StoreLimit * 5})
	case up.Address == "" && o.Upstream != "", d.c.Following.held() && o.Address != "":
		// Disconnect from an obsolete upstream. It is either a local member, which will now stream
		// from this server, or a remote server that the cluster no longer follows.
		d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
	default:
		d.clearLateSuccess()
	}
}

// stalled reports whether the server has failed to follow the source's primary for RejoinAfter.
func (rc *remoteCluster) stalled() bool {
	s := &rc.source
	return s.StillAt != 0 && rc.reached(s.StillAt.Add(rc.set.RejoinAfter))
}

// keepsWrites reports whether this member's data may be rewound only after an operator's request.
func (rc *remoteCluster) keepsWrites() bool {
	return rc.c.Following.KeepsWrites(rc.in.View.Obs.Timeline)
}

// sourceServer returns a server of the other cluster as an Upstream.
func (d sourceArbiter) sourceServer(address string) Upstream {
	return Upstream{Address: address, As: d.in.Self.Cluster + "/" + string(d.in.Self.Name), TakeOver: d.takesOver()}
}

// noteCannotFollow tracks how long this server has received no WAL although the source has a
// primary. If it is certain that the server cannot follow the source with its current data, the
// wait is skipped.
func (d sourceArbiter) noteCannotFollow() {
	o, s := &d.in.View.Obs, &d.remote.source
	switch {
	case !d.remote.attachTo().Writable || o.Data != DataPresent:
		s.StillAt = 0
	case d.rejoin.needed:
		s.StillAt = Instant(-d.set.RejoinAfter) - 1
	case !o.Running:
		s.StillAt = 0
	case o.Recovering, o.Streaming && (o.LSN != s.StillLSN || o.LSN >= s.Best.LSN) && !otherHistory(o, s):
		s.StillLSN, s.StillAt = o.LSN, 0
	case s.StillAt == 0:
		s.StillAt = d.now
	}
}

// otherHistory reports whether this server has more WAL than the source's primary, on an older
// timeline. It cannot stream from that primary, although an observation may show its WAL receiver
// as connected just before the primary rejects it.
func otherHistory(o *Observation, s *SourceMemory) bool {
	return o.LSN > s.Best.LSN && o.Timeline < s.Best.Timeline && o.LSN == s.StillLSN
}

// considerMain executes an operator's request in a standby cluster, and keeps the server streaming
// in the meantime.
func (d sourceArbiter) considerMain(next MemberID) {
	q := &d.c.Request
	if d.c.RequestRev == 0 {
		d.handover.end()
		d.feedMain()
		return
	}
	progress := d.handover.trackRoleChange()
	switch q.Kind {
	case RequestPromote:
		d.considerPromote(q, progress, next)
	case RequestSwitchover, RequestFailover:
		if q.To != "" {
			next = q.To
		}
		t := d.c.Member(next)
		switch {
		case next == d.in.Self.Name:
			d.store.answer(AnswerRefused, "the target is already the main standby")
		case (fitness{purpose: toRelieveMain, force: q.Force}).judge(d.c, t) != ReasonEligible:
			d.store.answer(AnswerRefused, "no other member can become the main standby now")
		default:
			d.giveMain(next, false)
		}
	default:
		if q.Kind == RequestFollow && q.Replace && q.Source != nil {
			d.giveUpDatabase(q, progress)
			return
		}
		d.store.answer(AnswerRefused, "this is already a standby cluster")
	}
}

// nextMainReign returns the next term of a standby cluster. The new term inherits the list of
// members that still need to be fenced.
func (d sourceArbiter) nextMainReign(cause string) Reign {
	r, next := &d.c.Reign, d.lock.nextReign(cause)
	next.Timeline, next.Fenced = d.in.View.Obs.Timeline, FenceStopped
	if !r.Promoted && len(r.ToFence) > 0 {
		next.Fenced, next.ToFence = r.Fenced, r.ToFence
	}
	return next
}

// takeTxn returns the transaction that takes the grant of a standby cluster for the next term.
func (d sourceArbiter) takeTxn(next Reign, on ...dcs.Cond) dcs.Txn {
	k := d.keys()
	return d.lock.takeTxn(next, append(on, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev},
		dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})...)
}

// takeMain makes this member the main standby when it is its turn.
func (d sourceArbiter) takeMain() {
	if !d.mainDue() || !d.store.ready() || d.now >= d.session.deadline() {
		return
	}
	k, q := d.keys(), &d.c.Request
	next := d.nextMainReign("main standby")
	next.Main = true
	if d.c.RequestRev != 0 {
		next.Actor, next.Why = q.By, q.Why
	}
	txn := d.takeTxn(next)
	d.lock.noteTaking()
	txn.Then = append(txn.Then, dcs.Op{Key: k.term(next.Term), Value: encode(d.lock.termEntry(next))})
	if d.c.RequestRev != 0 && q.Kind <= RequestFailover {
		a := Answer{ID: q.ID, Code: AnswerDone, Term: next.Term, Primary: next.Holder}
		if q.To != "" && q.To != next.Holder {
			a.Code, a.Why = AnswerFailed, string(q.To)+" did not become main standby"
		}
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	d.take(next, txn, false)
}
