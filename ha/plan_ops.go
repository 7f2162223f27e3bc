// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// checkFields rejects fields that do not apply to the kind of request. Ignoring them would mislead
// a caller that expects them to have an effect.
func (p *Plan) checkFields() {
	o, not := &p.Order, ""
	switch {
	case !o.At.IsZero() && o.Kind != OrderSwitchover:
		not = "At"
	case !o.Until.IsZero() && o.Kind != OrderPause && o.Kind != OrderDowntime:
		not = "Until"
	case o.Member != "" && !slices.Contains([]OrderKind{OrderReinit, OrderRestart, OrderRemove, OrderDowntime, OrderEndDowntime}, o.Kind):
		not = "Member"
	case o.Undo != 0 && o.Kind != OrderConfig:
		not = "Undo"
	case (o.Manager != "" || len(o.Without) > 0) && o.Kind != OrderTakeOver:
		not = "Manager or Without"
	case (o.Mode != RunNormal || len(o.Stopped) > 0) && o.Kind != OrderRunMode:
		not = "Mode or Stopped"
	case o.Change != nil && o.Kind != OrderGroup:
		not = "Change"
	case o.Source != nil && o.Kind != OrderFollowCluster && o.Kind != OrderPartner:
		not = "Source"
	case o.Hold && o.Kind != OrderFollowCluster:
		not = "Hold"
	case o.KeepWrites && o.Kind != OrderFollowCluster:
		not = "KeepWrites"
	case (o.SourceStopped || o.UpTo != 0) && o.Kind != OrderPromoteCluster:
		not = "SourceStopped or UpTo"
	case (o.Primary || o.Limit != 0) && o.Kind != OrderReinit && o.Kind != OrderRestart:
		not = "Primary or Limit"
	case o.Postpone && o.Kind != OrderSwitchover && o.Kind != OrderRestart:
		not = "Postpone"
	case o.Confirm != "" && o.Kind != OrderForget:
		not = "Confirm"
	}
	if not != "" && p.Refused == "" {
		p.refuse("a %s request does not take %s", o.Kind, not)
	}
}

// maxAhead is how far in the future an operation may be scheduled.
const maxAhead = 366 * 24 * time.Hour

// checkTime rejects times that have passed or are implausibly far ahead. It is separate because
// MakePlan cannot read a clock.
func (p *Plan) checkTime(now time.Time) {
	for _, t := range [...]time.Time{p.Order.At, p.Order.Until} {
		switch {
		case t.IsZero() || p.Refused != "":
		case !t.After(now):
			p.refuse("the time %s has already passed", t.UTC().Format(time.RFC3339))
		case t.Sub(now) > maxAhead:
			p.refuse("%s is more than a year ahead", t.UTC().Format(time.RFC3339))
		}
	}
}

// planSchedule plans a scheduled switchover.
func (p *Plan) planSchedule(c *Cluster) {
	p.Steps = append([]string{fmt.Sprintf("wait until %s; the primary then executes the switchover, at most %v late, or refuses it and records why",
		p.Order.At.UTC().Format(time.RFC3339), ScheduleGrace)}, p.Steps...)
	if p.Order.To == "" {
		p.step("it is refused if %s is no longer the primary by then", c.Grant.Holder)
	}
	if q := &c.Scheduled; c.ScheduledRev != 0 {
		p.refuse("a switchover is already scheduled by %s for %s; cancel that first", q.By, display.Clock(q.NotBefore))
	}
}

// awaitsApproval reports whether an automatic failover is waiting for approval.
func awaitsApproval(c *Cluster) bool {
	r := &c.Reign
	switch {
	case !c.Settings.Approve || c.Approved() || r.Term == 0 || c.RequestRev != 0:
		return false
	case needsPromises(c):
		return suspected(c)
	}
	return c.GrantRev == 0 && (!r.Released || r.Failed || r.Failure != FailureNone)
}

// planApprove previews the election from the current records.
func (p *Plan) planApprove(c *Cluster, policy Policy) {
	switch {
	case !c.Settings.Approve:
		p.Refused = "this cluster's failovers need no approval (Settings.Approve)"
		return
	case c.Approved():
		p.refuse("the failover to term %d is already approved by %s", c.Approval.Term, c.Approval.By)
		return
	case !awaitsApproval(c):
		p.Refused = "no automatic failover is waiting for approval"
		return
	}
	e := elector{c: c, set: c.Settings.WithDefaults(), policy: policy, free: MaxLimit, wall: c.lastFailoverWall()}
	if policy == nil {
		e.policy = DefaultPolicy
	}
	out := e.elect("")
	p.Verdicts, p.Target = out.Verdicts, out.Chosen
	if out.Chosen != "" && c.hidesPolicy(policy) {
		p.leaveOpen()
	}
	who := string(p.successor())
	if out.Chosen == "" {
		who = "the best member, as soon as one can be promoted (now: " + out.Hold.description() + ")"
	}
	p.Steps = []string{
		fmt.Sprintf("approve the failover from %s, which begins term %d", c.Reign.Holder, c.Reign.Term+1),
		who + " acquires the leader lock and is promoted; the other members follow it",
	}
	if asynchronous(c.Rules) {
		p.Risk = fmt.Sprintf("acknowledged writes may be lost, at least %s of WAL", out.Behind)
	}
}

// namedInRules reports whether any rule lists the member as a standby.
func namedInRules(rules []SyncRule, name MemberID) bool {
	return slices.ContainsFunc(rules, func(r SyncRule) bool { return slices.Contains(r.Members, name) })
}

// rulesWithout returns the synchronous rules, adjusted so that an election does not wait for a
// removed member. It also returns the primaries whose rules were weakened. It changes nothing while
// a primary holds the grant or may still be running without it, because that primary replaces the
// rules itself, in two phases.
//
// If K members of a set S confirmed a write, at least K-1 of the remaining members have it. The new
// rule therefore requires K-1 members of the reduced set. If K is 1, the write may exist only on
// the removed member. The election then waits for the remaining members, and an extra rule with K =
// 0 records that they may lack writes. As a result, the lag limits apply and the promotion is not
// reported as safe.
func rulesWithout(c *Cluster, name MemberID) (rules []SyncRule, lost []MemberID) {
	if c.GrantRev != 0 || needsPromises(c) {
		return c.Rules, nil
	}
	for _, r := range c.Rules {
		if r.K == 0 || !slices.Contains(r.Members, name) {
			rules = append(rules, r)
			continue
		}
		rest := slices.DeleteFunc(slices.Clone(r.Members), func(m MemberID) bool { return m == name })
		if r.K == 1 {
			lost = append(lost, r.Primary)
		}
		if len(rest) > 0 {
			rules = append(rules, SyncRule{Primary: r.Primary, K: max(r.K-1, 1), Members: rest, Timeline: r.Timeline, LSN: r.LSN})
		}
	}
	for _, primary := range lost {
		if lone := (SyncRule{Primary: primary}); !hasRule(rules, lone) {
			rules = append(rules, lone)
		}
	}
	return rules, lost
}

// opsTxn returns the transaction for a scheduled switchover and for the routine operations.
func (p *Plan) opsTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	o := &p.Order
	txn := dcs.Txn{If: guard}
	when := func(key string, rev dcs.Revision) { txn.If = append(txn.If, dcs.Cond{Key: key, Modified: rev}) }
	then := func(op dcs.Op) { txn.Then = append(txn.Then, op) }
	switch o.Kind {
	case OrderSwitchover:
		when(k.scheduled(), c.ScheduledRev)
		then(dcs.Op{Key: k.scheduled(), Value: encode(Request{
			ID: by.ID, Kind: RequestSwitchover, To: o.To, Term: c.Reign.Term, By: by.Actor, Why: o.Reason, Wall: by.Wall,
			NotBefore: display.Wall(o.At), From: c.Grant.Holder, Postpone: o.Postpone,
		})})
	case OrderCancel:
		c.end(k, &txn, dcs.Cond{Key: k.scheduled(), Modified: c.ScheduledRev}, Answer{
			ID: c.Scheduled.ID, Code: AnswerCancelled, Why: "cancelled by " + by.Actor, Term: c.Reign.Term, Primary: c.Grant.Holder,
		})
	case OrderResume:
		then(dcs.Op{Key: k.pause(), Delete: true})
		if c.FailoversRev != 0 {
			when(k.failovers(), c.FailoversRev)
			then(dcs.Op{Key: k.failovers(), Delete: true})
		}
	case OrderApprove:
		when(k.approval(), c.ApprovalRev)
		then(dcs.Op{Key: k.approval(), Value: encode(Approval{Term: c.Reign.Term + 1, By: by.Actor, Wall: by.Wall})})
	case OrderDowntime:
		when(k.downtime(o.Member), c.Member(o.Member).DowntimeRev)
		then(dcs.Op{Key: k.downtime(o.Member), Value: encode(Downtime{
			Reason: o.Reason, By: by.Actor, Wall: by.Wall, Until: display.Wall(o.Until),
		})})
	case OrderEndDowntime:
		when(k.downtime(o.Member), c.Member(o.Member).DowntimeRev)
		then(dcs.Op{Key: k.downtime(o.Member), Delete: true})
	case OrderRemove:
		p.removal(k, c, &txn)
	}
	return txn
}

// removal adds the deletion of a member's records to txn, on condition that the member's manager
// has not restarted.
func (p *Plan) removal(k Keys, c *Cluster, txn *dcs.Txn) {
	m := c.Member(p.Order.Member)
	txn.If = append(txn.If,
		dcs.Cond{Key: k.session(m.Name)}, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev},
		dcs.Cond{Key: k.downtime(m.Name), Modified: m.DowntimeRev}, dcs.Cond{Key: k.rules(), Modified: c.RulesRev})
	if m.Known {
		txn.Then = append(txn.Then, dcs.Op{Key: k.member(m.Name), Delete: true})
	}
	if m.Down() {
		txn.Then = append(txn.Then, dcs.Op{Key: k.downtime(m.Name), Delete: true})
	}
	if rules, _ := rulesWithout(c, m.Name); namedInRules(c.Rules, m.Name) && c.GrantRev == 0 && !needsPromises(c) {
		txn.Then = append(txn.Then, dcs.Op{Key: k.rules(), Value: encode(rules)})
	}
}
