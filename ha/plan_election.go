// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// planElection previews the election that a failover request starts. It refuses the plan if the managers would
// refuse the request or never finish it, and otherwise sets the target to the member that they would choose.
func (p *Plan) planElection(c *Cluster, policy Policy) preview {
	q := Request{Kind: RequestFailover, To: p.Order.To, Force: p.Order.Force}
	if c.holderStepsDown() {
		q.To = p.Target // the primary names its successor
	}
	e := c.previewElection(previewOptions{request: q, policy: policy, wall: c.lastFailoverWall()})
	pending, holder := e.pending(), c.Member(c.Reign.Holder)
	mayChange := len(pending) > 0 && (e.Hold != HoldNoCandidate || q.To == "" || slices.Contains(pending, q.To))
	holderIsGone := holder != nil && !holder.Alive() && !c.Reign.Released
	switch {
	case e.set.Fencing == FenceStopped && holderIsGone:
		p.refuse("the fencing level %v needs the manager of %s to confirm that its server is stopped; start that manager, or lower the level",
			FenceStopped, holder.Name)
	case c.unproven(): // see planRecovery
	case e.Chosen != "":
		p.Target = e.Chosen
	case mayChange, q.Force:
	default:
		if e.Hold == HoldNoCandidate {
			p.Verdicts, p.Ineligible = e.Verdicts, p.Target
		}
		p.refuse("%s; a forced failover accepts the loss", e.obstacle())
	}
	return e
}

// holderStepsDown reports whether a primary's manager would execute a failover request.
func (c *Cluster) holderStepsDown() bool { return c.GrantRev != 0 && !suspected(c) }

// planElectionRisks adds the reasons why a failover that is allowed may wait or fail.
func (p *Plan) planElectionRisks(c *Cluster, e *preview) {
	target := e.c.Member(p.Target)
	if target == nil || c.unproven() {
		return
	}
	switch awaited := e.c.namesOf(e.mayHaveMoreWAL); {
	case e.Chosen == "":
		p.risk("the failover cannot proceed yet, and may fail: %s", e.obstacle())
	case e.Loss.Kind == LossSafe:
	case len(awaited) > 0 && !e.force:
		p.risk("the election waits up to %v for the server of %s, which may have more WAL", e.set.PromoteLimit, display.Names(awaited))
	case p.Risk == "":
		_, why := e.lossOf(target)
		p.risk("acknowledged writes may be lost (%s)", why)
	}
	if w, blocked := target.Status.Warnings.Get(readiness.PromotionBlocked); blocked {
		p.risk("the promotion of %s may fail: %s", p.Target, w.Text)
	}
	if p.Order.To != "" && !e.force && c.mayFallBehind(p.Target) {
		p.risk("if %s lacks WAL when %s stops, the request fails and another member becomes primary; a switchover waits for that WAL", p.Target, c.Grant.Holder)
	}
	if t := c.traits().afterPromotion(); t.commitsWith(syncMembers{c: c, me: p.Target, slow: true}.count()) == commitsBlock {
		p.risk("commits will wait, because fewer than %d other members could confirm them", t.k)
	}
}
