// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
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

// Pause plans a pause.
func (p *Plan) Pause(c *Cluster) {
	p.Steps = []string{
		"stop all automatic role changes; a primary that cannot renew its lease still stops",
		"the pause lasts " + untilText(p.Order.Until, "until it is resumed"),
	}
	switch {
	case p.Order.Reason == "":
		p.Refused, p.NoReason = "a pause needs a reason", true
	case c.Pause.Upgrade:
		p.Refused = "a major upgrade has paused the cluster; wait for it, or run gausskit upgrade --undo"
	case c.Paused && !p.Order.Force:
		p.refuse("already paused by %s: %s", c.Pause.By, c.Pause.Reason)
	case c.Paused:
		p.step("replace the pause by %s: %s", c.Pause.By, c.Pause.Reason)
	}
	if q := c.Scheduled; c.Scheduled != nil && (p.Order.Until.IsZero() || q.NotBefore < p.Order.Until.UnixNano()) {
		p.step("the switchover scheduled by %s for %s will be refused if the cluster is still paused then", q.By, display.Clock(q.NotBefore))
	}
}

// Resume plans the end of a pause.
func (p *Plan) Resume(c *Cluster) {
	p.Steps = []string{"allow automatic role changes again"}
	if c.HasFailovers {
		p.step("forget recent failovers: FailoverLimit counts from now, and cool-downs end")
	}
	if c.Pause.Upgrade {
		p.risk("a major upgrade is in progress; resuming undoes it, unless it has already been committed")
	}
	switch {
	case !c.Paused && len(c.Members) == 0:
		p.refuse("the store has no cluster %q; if the store was emptied, repeat the command when the members have refilled it", c.Name)
	case !c.Paused && !c.AtFailoverLimit:
		p.Refused = "the cluster is not paused"
	}
}

// Cancel plans the cancellation of the scheduled switchover.
func (p *Plan) Cancel(c *Cluster) {
	q := c.Scheduled
	switch {
	case c.Scheduled != nil:
		p.Target = q.To
		p.Steps = []string{fmt.Sprintf("cancel the switchover scheduled by %s for %s", q.By, display.Clock(q.NotBefore))}
	case c.Request != nil:
		p.refuse("the %s requested by %s is already in progress", c.Request.Kind, c.Request.By)
	default:
		p.Refused = "no switchover is scheduled"
	}
}

// Downtime plans the start or end of a member's downtime.
func (p *Plan) Downtime(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	switch {
	case m == nil:
		p.refuseMissing()
		return
	case o.EndsDowntime:
		p.Steps = []string{fmt.Sprintf("%s is in service again", m.Name)}
		if !m.Down {
			p.Refused = m.Name + " is not in downtime"
		}
		return
	case c.Primary == m.Name:
		p.Refused = IsPrimary(m.Name) + "; switch over first"
		return
	case o.Reason == "":
		p.Refused, p.NoReason = "a downtime needs a reason", true
		return
	case m.Down && !o.Force:
		p.refuse("%s is already in downtime, set by %s: %s", m.Name, m.DowntimeBy, m.DowntimeReason)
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
	k := c.K
	sync, able := 0, 0
	for i := range c.Members {
		x := &c.Members[i]
		if x == m || !x.Alive || x.Down || x.Name == c.Primary {
			continue
		}
		if x.MayConfirm {
			sync++
		}
		if x.CouldLead {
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

// Remove plans the removal of a member. The member's status record is only informational; the
// safety of an election comes from the synchronous rules. A rule that names the member stays as
// strict as before, unless the request is meant to relax it.
func (p *Plan) Remove(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	switch {
	case o.Member == "", m == nil:
		p.refuseMissing()
		return
	case m.Alive:
		p.Refused = m.Name + ": its manager is running; stop it first"
		return
	case c.Primary == m.Name:
		p.Refused = m.Name + " holds the leader lock until its lease expires"
		return
	case c.Minority != nil && c.Minority.Survivor == m.Name && c.Minority.Alone:
		p.Refused = m.Name + " runs in minority mode; choose another survivor by force first (SetRunMode)"
		return
	}
	p.Steps = []string{fmt.Sprintf("delete the status and the downtime of %s; if its manager is started again, it rejoins as an ordinary member", m.Name)}
	if m.Running { // as its manager last reported
		p.step("leave its database server as it is: stop that server yourself before another host uses the name, or a failover can lose commits")
	}
	need, risk := "", ""
	switch {
	case c.Holder == m.Name && !c.Locked:
		need = "it was the last primary, and no other member has taken over"
		risk = "the amount that a failover loses can no longer be determined, so with asynchronous replication a standby is promoted however far behind it is"
	case m.InRules:
		need = "the synchronous set relies on it"
	case m.AwaitsCopy:
		need = "its data has to be copied before its server runs again"
		risk = "if its server ever runs again before its data was copied, it has writes that the group does not have"
	}
	if w := m.Weakens; w != nil {
		p.step("elections no longer wait for it; %d synchronous rules remain", w.Remaining)
		p.step("until a new primary has replaced them, a failover may lose writes, within the lag limits (MaxLag, MaxLagTime)")
		risk = joinRisk(risk, fmt.Sprintf("writes that only %s and %s have are lost", w.Primary, m.Name))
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

// SwitchoverSteps describes how the leader lock passes to the next primary, which begins the given term. An
// empty target is chosen later.
func SwitchoverSteps(primary, target string, term uint64) []string {
	var p Plan
	if target == "" {
		target = "the best standby"
	}
	p.step("%s writes a checkpoint while writes continue", primary)
	p.step("%s shuts its server down, and writes stop", primary)
	p.step("%s releases the leader lock and records the end of its WAL", primary)
	p.step("%s acquires the leader lock for term %d once it has all WAL, and is promoted; writes resume", target, term)
	p.step("%s and the other members follow %s", primary, target)
	return p.Steps
}

// maxAhead is how far in the future an operation may be scheduled.
const maxAhead = 366 * 24 * time.Hour

// CheckTimes returns why one of a request's times has passed or is implausibly far ahead, or "". It ignores
// zero times.
func CheckTimes(now time.Time, times ...time.Time) string {
	for _, t := range times {
		switch {
		case t.IsZero():
		case !t.After(now):
			return fmt.Sprintf("the time %s has already passed", t.UTC().Format(time.RFC3339))
		case t.Sub(now) > maxAhead:
			return fmt.Sprintf("%s is more than a year ahead", t.UTC().Format(time.RFC3339))
		}
	}
	return ""
}
