// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file tracks the progress of the operator's current request: when this node first saw it,
// when it times out, and whether the hook has vetoed it. All modes track their requests here.

// requestVetoed is the value of seenAt after a veto. The problem then holds the
// hook's reason.
const requestVetoed Instant = -1

// requestProgress is the state of the current request in one decision.
type requestProgress struct {
	handover *handover
	since    Instant // when this node first saw the request
}

// handover tracks the operator's current request, and the requests that a primary submits itself.
type handover struct {
	*round
	*handoverState

	server observer
	store  storeWriter
	lock   leaderLock
	hook   hookCaller
	remote remoteCluster
	drain  drainer
}

type handoverState struct {
	target            MemberID
	requestID         string
	seenAt            Instant // requestVetoed after a veto
	prepared          bool
	preferredFitSince Instant
	preferred         MemberID // the target of a fail-back
}

// track returns the progress of a request for which the primary prepares to stop. If the request is
// new, it discards what was prepared for the previous one.
func (ho *handover) track() requestProgress {
	if ho.requestID != ho.c.Request.ID {
		ho.forget()
		ho.requestID, ho.seenAt = ho.c.Request.ID, ho.now
	}
	return ho.progress(ho.seenAt)
}

// trackRoleChange returns the progress of a request for which the leader must first query the other
// cluster.
func (ho *handover) trackRoleChange() requestProgress {
	if ho.requestID != ho.c.Request.ID {
		ho.remote.queryNow()
		ho.server.observeNow()
		ho.requestID, ho.seenAt = ho.c.Request.ID, ho.now
	}
	return ho.progress(ho.seenAt)
}

// progress returns the progress of a request that this node first saw at the given time.
func (ho *handover) progress(since Instant) requestProgress { return requestProgress{ho, since} }

// forgetHook forgets whether the hook has approved or vetoed the previous request.
func (ho *handover) forgetHook() {
	ho.hook.forgetApproval()
	ho.seenAt = 0
}

// end records that no request is pending.
func (ho *handover) end() { ho.requestID = "" }

// forget is like end, but also resets the state of a switchover that was being
// prepared.
func (ho *handover) forget() {
	ho.requestID = ""
	ho.target = ""
	ho.seenAt = 0
	ho.prepared = false
	ho.hook.forgetApproval()
}

// markPrepared records that a handover is prepared, so the server can be stopped.
func (ho *handover) markPrepared() { ho.prepared = true }

// setTarget records which member should receive the leader lock when this member releases it.
func (ho *handover) setTarget(target MemberID) { ho.target = target }

// vetoRequest records that the hook has rejected the request.
func (ho *handover) vetoRequest(why string) {
	ho.target, ho.seenAt = "", requestVetoed
	ho.hook.forgetApproval()
	ho.setProblem(cause.Hook, why)
}

// vetoed reports whether the hook has rejected the request.
func (ho *handover) vetoed() bool { return ho.seenAt <= requestVetoed }

// refuseVetoed rejects a vetoed request with the hook's reason.
func (p requestProgress) refuseVetoed() { p.handover.store.answer(AnswerRefused, p.handover.problem) }

// deadline returns when the request times out.
func (p requestProgress) deadline() Instant { return p.since.Add(p.handover.set.SwitchoverLimit) }

// expired reports whether the request has timed out. If not, it schedules a decision for the
// deadline.
func (p requestProgress) expired() bool { return p.handover.reached(p.deadline()) }

// refuseIfExpired refuses the request if it has timed out, and otherwise lets it wait.
func (p requestProgress) refuseIfExpired(why string) {
	if p.expired() {
		p.handover.store.answer(AnswerRefused, why)
	}
}

// sourceQueried reports whether the other cluster was queried after the request arrived.
func (p requestProgress) sourceQueried() bool { return p.handover.remote.source.LookedAt >= p.since }

// bothObserved reports whether the other cluster and this member's server were observed after the
// request arrived. A forced request waits briefly for the other cluster, then proceeds without it.
func (p requestProgress) bothObserved() bool {
	h := p.handover
	queried := p.sourceQueried() || (h.c.Request.Force && h.reached(p.since.Add(3*h.set.StoreLimit)))
	return queried && h.server.fresh() && h.in.View.ObsBegan >= p.since
}

// considerScheduled turns a scheduled switchover into a request when it is due. It is then
// validated like any other request. A switchover that names a target stays scheduled if the primary
// changes. A switchover without a target was meant to replace a specific primary, so it is
// cancelled once another member has taken over.
func (ho *handover) considerScheduled() {
	q, me := &ho.c.Scheduled, ho.in.Self.Name
	if ho.c.ScheduledRev == 0 || ho.lock.promotionRev == 0 {
		return
	}
	if q.To == "" && q.From != me {
		ho.endScheduled(AnswerRefused, "void: "+string(q.From)+" is no longer the primary")
		return
	}
	if !ho.passed(q.NotBefore, 0) {
		return
	}
	switch {
	case ho.passed(q.NotBefore, ScheduleGrace):
		ho.endScheduled(AnswerRefused, "expired: it could not be executed within "+ScheduleGrace.String()+" of its scheduled time")
	case ho.c.Paused():
		ho.endScheduled(AnswerRefused, "paused by "+ho.c.Pause.By+": "+ho.c.Pause.Reason)
	case q.To == me:
		ho.endScheduled(AnswerDone, string(me)+" is already the primary")
	case q.Postpone && ho.in.View.Obs.Usage.LongTransactions != "":
	case ho.c.RequestRev == 0:
		ho.makeDue()
	}
}

func (ho *handover) makeDue() {
	if !ho.store.ready() || !ho.lock.held() {
		return
	}
	k, q := ho.keys(), ho.c.Scheduled
	q.Term = ho.lock.term
	ho.store.commit(ActDue, dcs.Txn{
		If: []dcs.Cond{
			{Key: k.grant(), Modified: ho.lock.revision}, {Key: k.scheduled(), Modified: ho.c.ScheduledRev},
			{Key: k.request(), Modified: ho.c.RequestRev}, {Key: k.pause(), Modified: ho.c.PauseRev},
		},
		Then: []dcs.Op{{Key: k.scheduled(), Delete: true}, {Key: k.request(), Value: encode(q)}},
	})
}

// endScheduled records the result of a scheduled switchover that will not be executed.
func (ho *handover) endScheduled(code AnswerCode, why string) {
	ho.store.finishRequest(dcs.Cond{Key: ho.keys().scheduled(), Modified: ho.c.ScheduledRev}, ho.newAnswer(ho.c.Scheduled.ID, code, why))
}

// ready reports whether a switchover is fully prepared, so that the primary can be stopped.
func (ho *handover) ready() bool {
	if ho.requestID == "" || ho.requestID != ho.c.Request.ID || ho.vetoed() || ho.c.RequestRev == 0 {
		return false
	}
	if ho.c.Request.Kind == RequestFailover {
		return true
	}
	hasTarget := ho.target != "" || ho.c.Request.Kind == RequestFollow
	hookAgrees := !ho.in.Self.HasHook || ho.hook.approved == HookSwitchover
	prepared := ho.prepared && ho.drain.done(ho.requestID, ho.c.Request.Postpone)
	return prepared && hasTarget && ho.lock.promotionRev != 0 && hookAgrees
}

// prepare calls the hook and writes a checkpoint while writes continue, and then drains the clients.
func (ho *handover) prepare(q *Request) {
	if !ho.idle(LaneEngine) {
		return
	}
	switch {
	case q.Kind == RequestFailover:
	case ho.in.Self.HasHook && ho.hook.approved != HookSwitchover:
		ho.order(Action{Kind: ActHook, Hook: HookSwitchover, Term: ho.lock.term, To: ho.target, Limit: ho.set.SwitchoverLimit})
		return
	case !ho.prepared && ho.in.Self.CanCheckpoint:
		ho.order(Action{Kind: ActCheckpoint, Limit: ho.set.SwitchoverLimit})
		return
	case ho.drain.postpones(q.ID):
		ho.store.answer(AnswerRefused, ho.drain.Postponed)
		return
	case !ho.drain.done(q.ID, q.Postpone):
		ho.drain.begin(q.ID, q.Postpone)
		return
	}
	ho.markPrepared()
	ho.decideAgain() // the next decision stops the server
}

// shutdownTarget returns the best streaming standby, or "" if there is none. A primary that shuts
// down hands the leader lock to this standby.
func (ho *handover) shutdownTarget() MemberID {
	to, reason := switchTarget(ho.c, &ho.in.View.Obs, Request{Kind: RequestSwitchover}, ho.in.Policy)
	if reason != ReasonEligible {
		return ""
	}
	return to
}
