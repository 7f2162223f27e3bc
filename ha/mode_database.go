// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements switchovers where the database chooses its primary: with DCF and on shared
// storage. The target's manager asks the database to elect the target. If the switchover stalls, the
// leader's manager answers the request.

func (d databaseArbiter) enter(s State, _ Trigger) {
	switch s {
	case StateHeld, StateLeading, StateMinority:
		d.stopper.reset()
		d.groupMemory.ModeAt = 0
		d.clearProblem()
	}
}

// nameDatabase records this member's database as the cluster's, if the cluster has none and no
// other member is creating one.
func (d databaseArbiter) nameDatabase() {
	o, id := &d.in.View.Obs, &d.c.Identity
	mayName := id.SystemID == "" && (id.By == "" || id.By == d.in.Self.Name)
	if mayName && o.Data == DataPresent && o.SystemID != "" {
		d.identify(o.SystemID)
	}
}

func (d databaseArbiter) absorb(o *Outcome) {
	if o.Kind == ActPromote && (o.Result == ResultFailed || o.Result == ResultRefused) {
		d.groupMemory.NoWhy = o.Detail
	}
}

// considerLead asks the group to elect this member when a switchover names it. The argument is
// the member's current status in its DCF group, if it has one.
func (d databaseArbiter) considerLead(group GroupStatus) {
	g, q := d.groupMemory, &d.c.Request
	if d.c.RequestRev == 0 || q.Kind != RequestSwitchover || q.To != d.in.Self.Name {
		return
	}
	progress := d.trackLeadRequest()
	late := progress.expired()
	reason := d.leadReason(group)
	switch {
	case d.inProgress(ActPromote), d.inProgress(ActHook):
	case d.handover.vetoed():
		progress.refuseVetoed()
	case g.NoWhy != "":
		d.store.answer(AnswerFailed, g.NoWhy)
	case g.Asked && late:
		d.store.answer(AnswerFailed, "the group did not elect the target in time")
	case g.Asked:
	case q.Term != d.c.Reign.Term:
		d.store.answer(AnswerRefused, "the primary has changed since the request was submitted")
	case reason == ReasonEligible && late && d.awaitsDrain():
		d.store.answer(AnswerRefused, "the primary did not drain its clients in time")
	case reason == ReasonEligible:
		d.askToLead()
	case !reason.waits() || late:
		d.store.answer(AnswerRefused, refusal(q.To, reason))
	}
}

// trackLeadRequest returns the progress of a request that the database move its leadership.
func (d databaseArbiter) trackLeadRequest() requestProgress {
	g := d.groupMemory
	if id := d.c.Request.ID; g.AskedID != id {
		g.AskedID = id
		g.AskedAt = d.now
		g.Asked = false
		g.NoWhy = ""
		d.handover.forgetHook()
	}
	return d.handover.progress(g.AskedAt)
}

// askToLead calls the hook, and then asks the group to elect this member.
func (d databaseArbiter) askToLead() {
	if !d.engine.ready() || !d.idle(LaneEngine) {
		return
	}
	if d.in.Self.HasHook && d.hook.approved != HookSwitchover {
		d.order(Action{Kind: ActHook, Hook: HookSwitchover, Term: d.c.Reign.Term, To: d.in.Self.Name, Limit: d.set.SwitchoverLimit})
		return
	}
	if d.awaitsDrain() {
		return
	}
	d.groupMemory.Asked = true
	d.engine.promote(Action{Term: d.c.Reign.Term + 1, Limit: d.set.SwitchoverLimit})
}

// awaitsDrain reports whether the leader's manager has yet to drain its clients for the request.
func (d databaseArbiter) awaitsDrain() bool {
	q, leader := &d.c.Request, d.c.Member(d.c.Reign.Holder)
	if leader == nil || !leader.Alive() {
		return q.Postpone
	}
	return (leader.Status.HasClients || q.Postpone) && leader.Status.Drained != q.ID
}

// drainForLead drains the leader's clients once, as soon as the target can take over.
func (d databaseArbiter) drainForLead(q *Request) {
	target := d.c.Member(q.To)
	due := d.state == StateLeading && d.drain.ID != q.ID && !d.drain.done(q.ID, q.Postpone)
	if due && d.idle(LaneEngine) && target != nil && judgeLead(d.c, target, false) == ReasonEligible {
		d.drain.begin(q.ID, q.Postpone)
	}
}

// leadReason returns why this member cannot become the next leader, or ReasonEligible. It uses the
// manager's own observation of the server.
func (d databaseArbiter) leadReason(group GroupStatus) Reason {
	m := d.myself()
	if !m.Known {
		return ReasonNotStreaming
	}
	m.Status.Group, m.Status.Role = group, d.in.View.Obs.Role
	return judgeLead(d.c, m, false)
}

// bestLead chooses the new leader when a switchover request has no target.
func bestLead(c *Cluster, force bool) (MemberID, Reason) {
	best, reason := (*Member)(nil), ReasonNotThere
	for i := range c.Members {
		m := &c.Members[i]
		switch r := judgeLead(c, m, force); {
		case r == ReasonEligible && (best == nil || leadsBefore(m, best)):
			best = m
		case r != ReasonIsPrimary && best == nil && (reason == ReasonNotThere || r.transienceRank() > reason.transienceRank()):
			reason = r
		}
	}
	if best == nil {
		return "", reason
	}
	return best.Name, ReasonEligible
}

// leadsBefore ranks candidates by priority, then by WAL position. Members are already sorted by
// name.
func leadsBefore(a, b *Member) bool {
	if a.Status.Tags.Priority != b.Status.Tags.Priority {
		return a.Status.Tags.Priority > b.Status.Tags.Priority
	}
	return a.Status.LSN > b.Status.LSN
}

// watchRequest answers a switchover request if the target's manager fails to answer it.
func (d databaseArbiter) watchRequest() {
	q := &d.c.Request
	if d.c.RequestRev == 0 {
		return
	}
	late := d.trackLeadRequest().deadline().Add(2 * d.set.StoreLimit)
	switch {
	case q.Kind != RequestSwitchover:
		d.store.answer(AnswerRefused, noFailover)
	case q.To == d.in.Self.Name:
		d.store.answer(AnswerRefused, refusal(q.To, ReasonIsPrimary))
	case q.To == "":
		d.store.answer(AnswerRefused, "the request specifies no member")
	case d.now >= late:
		d.store.answer(AnswerRefused, fmt.Sprintf("the manager of %s did not execute the request in time", q.To))
	case d.drain.postpones(q.ID):
		d.store.answer(AnswerRefused, d.drain.Postponed)
	default:
		d.wakeAt(late)
		d.drainForLead(q)
	}
}

// considerGroupScheduled wraps considerScheduled: a switchover without a target goes to the best
// member at the scheduled time.
func (d databaseArbiter) considerGroupScheduled() {
	q := d.c.Scheduled
	if d.c.ScheduledRev != 0 && q.To == "" && q.From == d.in.Self.Name && d.passed(q.NotBefore, 0) {
		to, reason := bestLead(d.c, false)
		if reason != ReasonEligible {
			d.handover.endScheduled(AnswerRefused, refusal("", reason))
			return
		}
		c := *d.c
		c.Scheduled.To = to
		d.c = &c
	}
	d.lock.adoptRecordedTerm()
	d.handover.considerScheduled()
}

// status adds what a leader knows about the partner cluster and its clients.
func (d databaseArbiter) status(st *MemberStatus) {
	if d.c.Pause.Stopped && st.Running { // a server that does not respond is waiting for a reform, or shutting down
		st.Problem, st.ProblemCode = d.problem, d.problemCode
	}
	if d.in.View.ObsKnown && d.state == StateLeading {
		st.Source, st.HasClients = d.remote.partnerStatus(), d.in.View.HasClients
		if d.drain.Until != 0 {
			st.Drained = d.drain.ID
		}
	}
}

// leaseSure reports whether this node's session is certainly alive and the records were read during
// that session. Otherwise another member might consider this one gone, and accept an operator's
// declaration that its server is stopped.
func (d databaseArbiter) leaseSure() bool {
	return d.session.lease != 0 && d.session.revision != 0 && d.session.recordsLoaded && d.now < d.session.deadline()
}

// noteElected logs an unrequested election as a failover, and answers any pending request.
func (d databaseArbiter) noteElected(txn *dcs.Txn, next *Reign) {
	k, q := d.keys(), &d.c.Request
	if d.c.RequestRev != 0 && q.Term < next.Term {
		a := Answer{ID: q.ID, Code: AnswerDone, Term: next.Term, Primary: next.Holder}
		if q.To != next.Holder && !d.c.promoting() {
			a.Code, a.Why = AnswerFailed, fmt.Sprintf("%s has become the primary instead", next.Holder)
		}
		d.c.end(k, txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	if next.Cause != causeElected || next.Former == "" || next.Former == next.Holder {
		return
	}
	failure := FailureNode
	if m := d.c.Member(next.Former); m != nil && m.Alive() {
		failure = FailureCrash
	}
	d.c.remember(k, txn, Failover{
		Term: next.Term, From: next.Former, To: next.Holder, Failure: failure, Automatic: true, Wall: next.Wall,
	})
}

// dropGrant deletes this member's grant, because it is no longer primary.
func (d databaseArbiter) dropGrant() {
	if d.lock.recordedAsMine() && d.store.ready() {
		key := d.keys().grant()
		d.store.commit(ActRelease, dcs.Txn{If: []dcs.Cond{{Key: key, Modified: d.c.GrantRev}}, Then: []dcs.Op{{Key: key, Delete: true}}})
	}
}

// planLead plans a switchover that the database carries out.
func (p *Plan) planLead(c *Cluster) {
	if c.FollowingRev != 0 {
		p.Refused = noMainSwitchover
		return
	}
	o := &p.Order
	if c.GrantRev == 0 {
		p.Refused = c.Settings.Arbitration.noLeader()
		return
	}
	last := lastKnown(c)
	for i := range c.Members {
		m := &c.Members[i]
		p.Verdicts = append(p.Verdicts, Verdict{
			Member: m.Name, Reason: judgeLead(c, m, o.Force), Timeline: m.Status.Timeline, LSN: m.Status.LSN, Behind: m.Status.LSN.Behind(last),
		})
	}
	target, reason := o.To, ReasonNotThere
	if m := c.Member(o.To); m != nil {
		reason = judgeLead(c, m, o.Force)
	} else if o.To == "" {
		target, reason = bestLead(c, o.Force)
	}
	p.Target = target
	switch {
	case reason == ReasonEligible:
		p.choose(target)
	case !o.At.IsZero() && (reason.waits() || reason == ReasonDowntime):
		p.Steps = []string{"not possible now; it will be checked again at the scheduled time: " + refusal(target, reason)}
	case reason == ReasonLag && o.To != "":
		p.Steps = []string{fmt.Sprintf("%s catches up first, for at most %v", target, c.Settings.WithDefaults().SwitchoverLimit)}
	default:
		p.refuseMember(target, reason)
		return
	}
	if !o.At.IsZero() {
		p.planSchedule(c)
		p.Target, target = o.To, o.To
	} else {
		o.To = target // the managers do not choose a target themselves
	}
	if target == "" {
		target = "the best follower"
	}
	p.Steps = append(p.Steps, c.Settings.Arbitration.handOverSteps(c.Grant.Holder, target)...)
	p.step("%s records term %d; writes resume", target, c.Reign.Term+1)
}
