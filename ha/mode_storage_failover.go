// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file implements a requested failover on shared storage. The primary's manager kills its servers and leaves the
// member list, or the others fence its host. The target then takes the free lock first, even during a pause.

// failsOver reports whether an operator has requested a failover from the current term.
func (c *Cluster) failsOver() bool {
	return c.requested(RequestFailover) && c.Request.Term == c.Reign.Term && c.FollowingRev == 0
}

// judgeFailoverTarget returns why a member could not replace the owner of the database lock, or ReasonEligible.
func judgeFailoverTarget(c *Cluster, name MemberID, force bool) Reason {
	if x := c.DMS.Holder(LockReformer); x != nil && x.Name == name {
		return ReasonIsPrimary
	}
	m := c.Member(name)
	if m == nil {
		return ReasonNotThere
	}
	return judgeSharing(c, m, force)
}

// failoverTarget returns the member that a requested failover promotes, or "" if there is no request that can proceed.
func (d storageArbiter) failoverTarget() MemberID {
	q := &d.c.Request
	if !d.c.failsOver() || judgeFailoverTarget(d.c, q.To, q.Force) != ReasonEligible {
		return ""
	}
	return q.To
}

// isDeposed reports whether this member must give up the database lock for a requested failover.
func (d storageArbiter) isDeposed() bool { return d.chosen() && d.failoverTarget() != "" }

// watchFailover answers the request if its target has become ineligible.
func (d storageArbiter) watchFailover() {
	q := &d.c.Request
	if reason := judgeFailoverTarget(d.c, q.To, q.Force); reason != ReasonEligible {
		d.store.answer(AnswerFailed, refusal(q.To, reason))
	}
}

// planStorageFailover plans a failover on shared storage. It loses no writes, because all members have the same WAL.
func (p *Plan) planStorageFailover(c *Cluster) {
	if c.FollowingRev != 0 {
		p.Refused = noMainSwitchover
		return
	}
	o := &p.Order
	var best *Member
	for i := range c.Members {
		m := &c.Members[i]
		reason := judgeFailoverTarget(c, m.Name, o.Force)
		p.Verdicts = append(p.Verdicts, Verdict{Member: m.Name, Reason: reason, Timeline: m.Status.Timeline, LSN: m.Status.LSN})
		if reason == ReasonEligible && (best == nil || leadsBefore(m, best)) {
			best = m
		}
	}
	if o.To == "" && best == nil {
		p.Refused = "no other member can become the primary"
		return
	}
	if o.To == "" {
		o.To = best.Name // the managers do not choose a target themselves
	}
	p.Target = o.To
	if reason := judgeFailoverTarget(c, o.To, o.Force); reason != ReasonEligible {
		p.refuseMember(o.To, reason)
		return
	}
	p.choose(o.To)
	if x := c.DMS.Holder(LockReformer); x != nil {
		p.step("%s stops its servers immediately if its manager is running; otherwise its host is fenced", x.Name)
	}
	p.step("%s takes the database's primary lock for term %d, and recovers the shared WAL; writes resume", o.To, c.Reign.Term+1)
}
