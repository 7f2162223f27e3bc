// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// untilText describes when a pause or a downtime expires.
func untilText(t time.Time, otherwise string) string {
	if t.IsZero() {
		return otherwise
	}
	return "until " + t.UTC().Format(time.RFC3339) + ", by the clock of the manager that ends it"
}

// planPause plans a pause.
func (p *Plan) planPause(c *Cluster) {
	p.Steps = []string{
		"stop all automatic role changes; a primary that cannot renew its lease still stops",
		"the pause lasts " + untilText(p.Order.Until, "until it is resumed"),
	}
	switch {
	case p.Order.Reason == "":
		p.Refused, p.Code = "a pause needs a reason", RefusalNoReason
	case c.Pause.Upgrade:
		p.Refused = "a major upgrade has paused the cluster"
	case c.Paused() && !p.Order.Force:
		p.refuse("already paused by %s: %s", c.Pause.By, c.Pause.Reason)
	case c.Paused():
		p.step("replace the pause by %s: %s", c.Pause.By, c.Pause.Reason)
	}
	if q := &c.Scheduled; c.ScheduledRev != 0 && (p.Order.Until.IsZero() || q.NotBefore < p.Order.Until.UnixNano()) {
		p.step("the switchover scheduled by %s for %s will be refused if the cluster is still paused then", q.By, display.Clock(q.NotBefore))
	}
}

// planResume plans the end of a pause.
func (p *Plan) planResume(c *Cluster) {
	p.Steps = []string{"allow automatic role changes again"}
	if c.FailoversRev != 0 {
		p.step("forget recent failovers: FailoverLimit counts from now, and cool-downs end")
	}
	if c.Pause.Upgrade {
		p.risk("a major upgrade is in progress; resuming undoes it, unless it has already been committed")
	}
	switch {
	case !c.Paused() && len(c.Members) == 0:
		p.refuse("the store has no cluster %q; if the store was emptied, repeat the command when the members have refilled it", p.Cluster)
	case !c.Paused() && !c.failoverLimit(c.Settings, c.lastFailoverWall()).reached:
		p.Refused = "the cluster is not paused"
	}
}

// planCancel plans the cancellation of the scheduled switchover.
func (p *Plan) planCancel(c *Cluster) {
	q := &c.Scheduled
	switch {
	case c.ScheduledRev != 0:
		p.Target = q.To
		p.Steps = []string{fmt.Sprintf("cancel the switchover scheduled by %s for %s", q.By, display.Clock(q.NotBefore))}
	case c.RequestRev != 0:
		p.refuse("the %s requested by %s is already in progress", c.Request.Kind, c.Request.By)
	default:
		p.Refused = "no switchover is scheduled"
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
	t := c.traits()
	sync, able := 0, 0
	for i := range c.Members {
		x := &c.Members[i]
		if x == m || !x.Alive() || x.Down() || x.Name == c.Grant.Holder {
			continue
		}
		if (syncMembers{c: c, me: c.Grant.Holder, slow: true}).has(x) {
			sync++
		}
		if x.couldLead(c) {
			able++
		}
	}
	if t.k > 0 {
		p.step("%s is removed from the synchronous set", m.Name)
	}
	switch fate := t.commitsWith(sync); {
	case fate == commitsBlock && !p.Order.Force:
		p.refuse("writes would be blocked: %d standbys must confirm them, but without %s only %d would be available", t.k, m.Name, sync)
	case fate == commitsBlock:
		p.Risk = fmt.Sprintf("writes are blocked until the downtime ends: %d standbys must confirm them, and only %d can", t.k, sync)
	case fate == commitsDegrade:
		p.Risk = t.degradeRisk(sync, "until the downtime ends")
	case able == 0 && t.standbySite:
		p.Risk = "if the main standby fails, no other member can take over"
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
		p.Refused = string(m.Name) + " runs in minority mode, and no other survivor has been chosen"
		return
	}
	p.Steps = []string{fmt.Sprintf("delete the status and the downtime of %s; if its manager is started again, it rejoins as an ordinary member", m.Name)}
	if m.Status.Running { // as its manager last reported
		p.step("leave its database server as it is: stop that server yourself before another host uses the name, or a failover can lose commits")
	}
	need, risk := "", ""
	switch {
	case c.Reign.Holder == m.Name && c.GrantRev == 0:
		need = "it was the last primary, and no other member has taken over"
		risk = "the amount that a failover loses can no longer be determined, so with asynchronous replication a standby is promoted however far behind it is"
	case namedInRules(c.Rules, m.Name):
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
		risk = fmt.Sprintf("until a primary has replaced the synchronous set, writes may be blocked, and a failover may need force and lose the writes that only %s has confirmed. "+
			"Until then, do not reuse its name for a host with older data", m.Name)
	}
	switch {
	case need != "" && !o.Force:
		p.refuse("%s: %s", m.Name, need)
		return
	case need != "":
		p.Risk = risk
	}
	p.noteOwnCommits(m)
}
