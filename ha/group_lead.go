// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// This file implements switchovers in a DCF group. The target's manager asks the group to elect the
// target. If the switchover stalls, the leader's manager answers the request.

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

// considerLead asks the group to elect this member when a switchover names it.
func (d databaseArbiter) considerLead() {
	g, q := d.groupMemory, &d.c.Request
	if d.c.RequestRev == 0 || q.Kind != RequestSwitchover || q.To != d.in.Self.Name {
		return
	}
	progress := d.trackLeadRequest()
	late := progress.expired()
	reason := d.leadReason()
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
		g.AskedID, g.AskedAt, g.Asked, g.NoWhy = id, d.now, false, ""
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
	d.groupMemory.Asked = true
	d.engine.promote(Action{Term: d.c.Reign.Term + 1, Limit: d.set.SwitchoverLimit})
}

// leadReason returns why this member cannot become the next leader, or ReasonEligible. It uses the
// manager's own observation of the server.
func (d databaseArbiter) leadReason() Reason {
	o := &d.in.View.Obs
	m := d.myself()
	if !m.Known || (o.Group == nil && d.set.Arbitration == ArbitrationDCF) {
		return ReasonNotStreaming
	}
	m.Status.Group, m.Status.Role = d.group().groupStatus(), o.Role
	return judgeLead(d.c, m, false)
}

// judgeLead returns why the group could not elect a member in place of the current leader, or
// ReasonEligible.
func judgeLead(c *Cluster, m *Member, force bool) Reason {
	st := &m.Status
	switch {
	case m.Name == c.Grant.Holder:
		return ReasonIsPrimary
	case c.Settings.Arbitration == ArbitrationStorage:
		r := judgeSharing(c, m, force)
		if r == ReasonEligible && st.Role == RoleUnknown {
			return ReasonNotJoined
		}
		return r
	case m.Alive() && c.MinorityRev != 0 && c.Minority.Step != MinorityDone:
		return ReasonMinority
	case m.Alive() && (keptOut(c, m.Name) || (c.Regroup.ID != "" && c.Regroup.Change.Member == m.Name)):
		return ReasonLeaving
	}
	switch reason := (fitness{purpose: toLead, force: force}).judge(c, m); {
	case reason != ReasonEligible:
		return reason
	case st.Group.Role == GroupLogger || st.Group.Role == GroupPassive:
		return ReasonNoVote
	case !st.Running || st.Group.Role != GroupFollower || !st.Group.Majority:
		return ReasonNotStreaming
	case st.LSN.Behind(lastKnown(c)) > maxHandOverLag:
		return ReasonLag
	}
	return ReasonEligible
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
	default:
		d.wakeAt(late)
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

// status adds what a leader knows about the partner cluster.
func (d databaseArbiter) status(st *MemberStatus) {
	if d.in.View.ObsKnown && d.state == StateLeading {
		st.Source = d.remote.partnerStatus()
	}
}
