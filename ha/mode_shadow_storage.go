// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file has the predictions and the plan of shadow mode on shared storage. The take-over is in mode_storage_takeover.go.

// pretendSharing is like pretend. The servers report neither CM's lists nor its locks, so it predicts only the two
// decisions that need none: to restart a server, and to replace a primary whose manager is down.
func (d shadowArbiter) pretendSharing(s *Shadow) {
	o, r := &d.in.View.Obs, &s.Record
	r.Instance = d.in.Self.Instance
	r.As = StateStandby
	r.OtherManager = o.OtherManager
	r.Storage = o.Storage
	r.Joined = o.Running && (o.Writable || o.Streaming) && !o.Storage.fenced()
	var would Would
	var because Record
	me, last := d.in.Self.Name, d.c.Member(s.Primary)
	switch {
	case o.Data == DataPresent && !o.Running:
		would = Would{Kind: WouldStart, Member: me}
		because.Decision.Why = "its server is not running"
	case last == nil, last.Alive(), d.c.has(leads), d.wouldSucceed() != me:
	case o.Storage != nil && o.Storage.CannotFence && d.in.Self.Fence == FenceNone:
		would = Would{Kind: WouldWait, Member: me, Hold: HoldNoCandidate}
		because.Decision.Why = fmt.Sprintf("the host of %s cannot be fenced", last.Name)
	default:
		would = Would{Kind: WouldPromote, Member: me, Cause: causeFailover, Term: Term(last.Status.Timeline) + 1}
		because.Decision.Why = fmt.Sprintf("the manager of %s is down, so its host would be fenced", last.Name)
	}
	d.reportIntent(s, would, &because)
}

// wouldSucceed returns the member that would take the lock of a lost primary, or "".
func (d shadowArbiter) wouldSucceed() MemberID {
	var best *Member
	for i := range d.c.Members {
		m := &d.c.Members[i]
		able := m.Status.Running && fitness{purpose: toShare}.judge(d.c, m) == ReasonEligible
		if able && (best == nil || m.Status.Tags.Priority > best.Status.Tags.Priority) {
			best = m
		}
	}
	return cmp.Or(best, &noMember).Name
}

// adoptSharing is like adopt.
func (d grantArbiter) adoptSharing() {
	next := d.adoptedReign()
	next.Loss = Loss{Kind: LossSafe}
	if why := d.adoptLists(next, d.adoptionTxn(next)); why != "" {
		d.refuseTakeOver(why)
	}
}

// addStorageStatus reports a manager that has left its server without an agent.
func (d shadowArbiter) addStorageStatus(st *MemberStatus) {
	st.Storage.CannotFence = st.Storage.CannotFence && d.in.Self.Fence == FenceNone
	if d.c.IdentityRev != 0 {
		st.addProblem(cause.NoStorageShadow, "shadow mode cannot observe shared storage that gausskit manages")
	}
}

// planStorageTakeOver completes the plan of a take-over on shared storage.
func (p *Plan) planStorageTakeOver(c *Cluster, lead *Member) {
	sharers, obstacle := sharersOf(c, sharer{lead.Name, *lead.Shadow.Storage})
	if obstacle != "" {
		p.block(ObstacleNotReady, "", "%s", obstacle)
		p.refuseObstacles()
		return
	}
	p.step("%s records the member list and the locks that the servers have, and stays primary: no running server is restarted", lead.Name)
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case slices.ContainsFunc(sharers, func(x sharer) bool { return x.name == m.Name }):
			p.step("%s: its servers reconnect to its manager instead of CM's agent", m.Name)
		case m.Alive():
			p.step("%s: its servers are started", m.Name)
		default:
			p.step("%s: no action, because %s", m.Name, managerDownText)
		}
	}
	if len(p.Order.Without) > 0 {
		p.risk("make sure that CM cannot start on the hosts of %v: it would give the storage a second primary", p.Order.Without)
	}
	p.addManagerRisks(c)
}
