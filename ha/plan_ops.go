// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// wallOf converts a time to Unix nanoseconds, and the zero time to 0.
func wallOf(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// maxAhead is how far in the future an operation may be scheduled.
const maxAhead = 366 * 24 * time.Hour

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
	case o.Confirm != "" && o.Kind != OrderForget:
		not = "Confirm"
	}
	if not != "" && p.Refused == "" {
		p.refuse("a %s request does not take %s", o.Kind, not)
	}
}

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

// untilText describes when a pause or a downtime expires.
func untilText(t time.Time, otherwise string) string {
	if t.IsZero() {
		return otherwise
	}
	return "until " + t.UTC().Format(time.RFC3339) + ", by the clock of the manager that ends it"
}

func (p *Plan) planPause(c *Cluster) {
	p.Steps = []string{
		"stop all automatic role changes; a primary that cannot renew its lease still stops",
		"the pause lasts " + untilText(p.Order.Until, "until it is resumed"),
	}
	switch {
	case p.Order.Reason == "":
		p.Refused, p.Code = "a pause needs a reason", RefusalNoReason
	case c.Pause.Upgrade:
		p.Refused = "a major upgrade has paused the cluster; wait for it, or run gausskit upgrade --undo"
	case c.Paused() && !p.Order.Force:
		p.refuse("already paused by %s: %s", c.Pause.By, c.Pause.Reason)
	case c.Paused():
		p.step("replace the pause by %s: %s", c.Pause.By, c.Pause.Reason)
	}
	if q := &c.Scheduled; c.ScheduledRev != 0 && (p.Order.Until.IsZero() || q.NotBefore < wallOf(p.Order.Until)) {
		p.step("the switchover scheduled by %s for %s will be refused if the cluster is still paused then", q.By, clockText(q.NotBefore))
	}
}

func (p *Plan) planResume(c *Cluster) {
	p.Steps = []string{"allow automatic role changes again"}
	if c.FailoversRev != 0 {
		p.step("forget recent failovers: FailoverLimit counts from now, and cool-downs end")
	}
	if !c.Paused() {
		p.Refused = "the cluster is not paused"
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
		p.refuse("a switchover is already scheduled by %s for %s; cancel that first", q.By, clockText(q.NotBefore))
	}
}

func (p *Plan) planCancel(c *Cluster) {
	q := &c.Scheduled
	switch {
	case c.ScheduledRev != 0:
		p.Target = q.To
		p.Steps = []string{fmt.Sprintf("cancel the switchover scheduled by %s for %s", q.By, clockText(q.NotBefore))}
	case c.RequestRev != 0:
		p.refuse("the %s requested by %s is already in progress", c.Request.Kind, c.Request.By)
	default:
		p.Refused = "no switchover is scheduled"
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
	e := elector{c: c, set: c.Settings.WithDefaults(), policy: policy, free: MaxLimit}
	if policy == nil {
		e.policy = DefaultPolicy
	}
	if n := len(c.Failovers); n > 0 {
		e.wall = c.Failovers[n-1].Wall
	}
	out := e.elect("")
	p.Verdicts, p.Target = out.Verdicts, out.Chosen
	who := string(out.Chosen)
	if who == "" {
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

// planDowntime plans the start or end of a member's downtime.
func (p *Plan) planDowntime(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	switch {
	case m == nil:
		p.refuseMissing()
		return
	case o.Kind == OrderEndDowntime:
		p.Steps = []string{fmt.Sprintf("%s is in service again", m.Name)}
		if !m.Down() {
			p.Refused = string(m.Name) + " is not in downtime"
		}
		return
	case c.Grant.Holder == m.Name:
		p.Refused = refusal(m.Name, ReasonIsPrimary) + "; switch over first"
		return
	case o.Reason == "":
		p.Refused, p.Code = "a downtime needs a reason", RefusalNoReason
		return
	case m.Down() && !o.Force:
		p.refuse("%s is already in downtime, set by %s: %s", m.Name, m.Downtime.By, m.Downtime.Reason)
		return
	}
	p.Steps = []string{
		fmt.Sprintf("%s is not promoted, and its server is not started when it is down", m.Name),
		"its problems raise no alarms",
		"the downtime lasts " + untilText(o.Until, "until an operator ends it"),
	}
	p.downtimeRisk(c, m)
}

// downtimeRisk checks whether the cluster can write and fail over without the member.
func (p *Plan) downtimeRisk(c *Cluster, m *Member) {
	k := c.Settings.Durability.K
	counts := syncMembers{c: c, me: c.Grant.Holder}
	sync, able := 0, 0
	for i := range c.Members {
		x := &c.Members[i]
		if x == m || !x.Alive() || x.Down() || x.Name == c.Grant.Holder {
			continue
		}
		if counts.has(x) {
			sync++
		}
		if x.couldLead(c) {
			able++
		}
	}
	if k > 0 {
		p.step("%s is removed from the synchronous set", m.Name)
	}
	switch {
	case sync < k && !p.Order.Force:
		p.refuse("writes would be blocked: %d standbys must confirm them, but without %s only %d would be available", k, m.Name, sync)
	case sync < k:
		p.Risk = fmt.Sprintf("writes are blocked until the downtime ends: %d standbys must confirm them, and only %d can", k, sync)
	case able == 0:
		p.Risk = "if the primary fails, no other member can take over"
	}
}

// planRemove plans the removal of a member. The member's status record is only informational; the
// safety of an election comes from the synchronous rules. A rule that names the member stays as
// strict as before, unless the request is meant to relax it.
func (p *Plan) planRemove(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	switch {
	case o.Member == "", m == nil:
		p.refuseMissing()
		return
	case m.Alive():
		p.Refused = string(m.Name) + ": its manager is running; stop it first"
		return
	case c.Grant.Holder == m.Name:
		p.Refused = string(m.Name) + " holds the leader lock until its lease expires"
		return
	case c.MinorityRev != 0 && c.Minority.Survivor == m.Name && c.Minority.alone():
		p.Refused = string(m.Name) + " runs in minority mode; choose another survivor by force first (SetRunMode)"
		return
	}
	p.Steps = []string{fmt.Sprintf("delete the status and the downtime of %s; if its manager is started again, it rejoins as an ordinary member", m.Name)}
	need, risk := "", ""
	switch {
	case c.Reign.Holder == m.Name && c.GrantRev == 0:
		need = "it was the last primary, and no other member has taken over"
		risk = "the amount that a failover loses can no longer be determined"
	case slices.ContainsFunc(c.Rules, func(r SyncRule) bool { return slices.Contains(r.Members, m.Name) }):
		need = "the synchronous set relies on it"
	case !mayRun(c, m.Name, ""):
		need = "its data has to be copied before its server runs again"
		risk = "if its server ever runs again before its data was copied, it has writes that the group does not have"
	}
	if kept, lost := rulesWithout(c, m.Name); len(lost) > 0 {
		kept = slices.DeleteFunc(slices.Clone(kept), func(r SyncRule) bool { return r.K == 0 })
		p.step("elections no longer wait for it; %d synchronous rules remain", len(kept))
		p.step("until a new primary has replaced them, a failover may lose writes, within the lag limits (MaxLag, MaxLagTime)")
		risk = joinRisk(risk, fmt.Sprintf("writes that only %s and %s have are lost", lost[0], m.Name))
	} else if need != "" && risk == "" {
		risk = "until the primary has replaced the synchronous set, writes may be blocked, and a failover may need force"
	}
	switch {
	case need != "" && !o.Force:
		p.refuse("%s: %s", m.Name, need)
	case need != "":
		p.Risk = risk
	}
}

// rulesWithout returns the synchronous rules, adjusted so that an election does not wait for a
// removed member. It also returns the primaries whose rules were weakened. It changes nothing while
// a primary holds the grant or may still be running without it, because that primary replaces the
// rules itself, in two phases (5.3).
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
			rules = append(rules, SyncRule{Primary: r.Primary, K: max(r.K-1, 1), Members: rest})
		}
	}
	for _, primary := range lost {
		if lone := (SyncRule{Primary: primary}); !hasRule(rules, lone) {
			rules = append(rules, lone)
		}
	}
	return rules, lost
}

// opsTxn returns the transaction for the plans in this file.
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
			NotBefore: wallOf(o.At), From: c.Grant.Holder,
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
			Reason: o.Reason, By: by.Actor, Wall: by.Wall, Until: wallOf(o.Until),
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
	named := slices.ContainsFunc(c.Rules, func(r SyncRule) bool { return slices.Contains(r.Members, m.Name) })
	if rules, _ := rulesWithout(c, m.Name); named && c.GrantRev == 0 && !needsPromises(c) {
		txn.Then = append(txn.Then, dcs.Op{Key: k.rules(), Value: encode(rules)})
	}
}
