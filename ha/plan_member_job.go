// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// planMember plans the restart or reinit of one member.
func (p *Plan) planMember(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	p.Target = o.Member
	primary := o.Member != "" && c.Grant.Holder == o.Member
	switch {
	case m == nil || !m.Known:
		p.refuseMissing()
	case !m.Alive():
		p.Refused = refusal(o.Member, ReasonDead) + "; start it, because it executes the request"
	case m.Status.State == StateFenced && foreignRefusal(c, m, o) != "":
		p.Refused = foreignRefusal(c, m, o)
	case m.given():
		p.refuse("a %s of %s requested by %s is already in progress", m.Order.Kind, o.Member, m.Order.By)
	case o.Limit < 0 || o.Limit > MaxLimit:
		p.refuse("limit %v: want 0 to %v", o.Limit, MaxLimit)
	case o.Kind == OrderReinit:
		p.planReinit(c, m, primary)
	default:
		p.planRestart(c, m, primary)
	}
	p.planCopyOfDamage(c)
}

func (p *Plan) planReinit(c *Cluster, m *Member, primary bool) {
	o, holder := &p.Order, c.Grant.Holder
	if c.Settings.Arbitration.sharesData() {
		p.Refused = "all members share one copy of the data, on the shared storage: there is nothing to copy"
		return
	}
	switch {
	case primary:
		p.Refused = refusal(o.Member, ReasonIsPrimary) + ", and the others copy its data; switch over first"
		return
	case c.GrantRev == 0 || !c.Reign.Promoted:
		p.Refused = "there is no primary to copy from"
		return
	case m.Status.Data != DataNone && copyObstacle(c.Member(holder)) != "": // an empty member may have another source
		p.refuse("the copy would fail: on %s, %s", holder, copyObstacle(c.Member(holder)))
		return
	case !spared(c, m.Name) && !o.Force:
		p.refuse("%s; use force to replace its data anyway", c.whyNeeded(m))
		return
	case !spared(c, m.Name):
		p.risk("if %s is lost before the copy finishes, acknowledged writes are lost", holder)
		p.planAbsence(c, m, "until the copy streams")
		p.Risk += ". If gausskit verify has reported an undecided difference, compare the rows first, because the copy that is deleted may be the right one"
	case c.commitsAlone():
		p.risk("%s is degraded and commits alone; if it is lost before the copy finishes, the whole database can be lost", holder)
	case counted(c.Rules, m.Name) && o.Force:
		p.Risk = fmt.Sprintf("a forced reinit does not wait until other standbys have the writes that %s has confirmed; they are lost if %s fails before that",
			o.Member, holder)
	case counted(c.Rules, m.Name):
		p.step("%s removes %s from the synchronous set; other standbys confirm all the WAL that it has", holder, o.Member)
	}
	p.planReinitWithoutVolume(m)
	if p.Refused != "" {
		return
	}
	p.noteOwnCommits(m)
	otherCopy := c.has(func(o *Member) bool { return o.Name != m.Name && o.Alive() && o.Status.Streaming })
	if lastCopy := m.Status.Data == DataPresent && m.Status.State != StateFenced && !otherCopy; lastCopy && c.Settings.Durability.K == 0 {
		p.risk("no other standby is streaming; if %s is lost before the copy finishes, the whole database can be lost", holder)
	}
	if m.Status.State == StateFenced {
		p.step("%s moves the contents of its data directory to its run directory, and deletes nothing", o.Member)
	} else {
		p.step("%s stops its server and deletes its data", o.Member)
	}
	p.step("%s copies the data of %s and follows it", o.Member, holder)
}

// noteOwnCommits states the risk of giving up a member that may have commits that the primary lacks.
func (p *Plan) noteOwnCommits(m *Member) {
	if m.Status.holdsRejoin() {
		p.risk("%s has raised rejoin-held, so it may have the only copy of acknowledged commits; export them first", m.Name)
	}
}

func (p *Plan) planRestart(c *Cluster, m *Member, primary bool) {
	lead, standbys := c.capacities()
	o := &p.Order
	set := c.Settings.WithDefaults()
	before := beforeRestart(capacityOf(m.Name, &m.Status), lead, standbys)
	switch {
	case primary && c.Settings.Arbitration.databaseElects():
		p.Refused = refusal(o.Member, ReasonIsPrimary) + "; switch over first"
	case primary && !o.Primary:
		p.Refused = refusal(o.Member, ReasonIsPrimary) + "; its server is restarted only if the request allows that (Primary)"
	case m.Status.State != StateStandby && m.Status.State != StatePrimary:
		p.refuse("%s cannot be restarted in state %s", o.Member, m.Status.State)
	case before != "" && (primary || !o.Force):
		p.Refused = string(o.Member) + ": " + before
	case !m.Status.PendingRestart && !o.Force && (primary || !m.Status.Configured.known()):
		p.Refused = string(o.Member) + ": no changed setting requires a restart"
	case primary:
		p.Risk = fmt.Sprintf("writes stop until the server is up again; if it is not up %v after its stop, another member takes over, which empties unlogged tables",
			max(set.RestartLimit, DefaultRestartLimit))
		if t := c.traits(); t.standbySite {
			p.Risk = "this site receives no WAL until the server is up again"
		} else if t.arbitration.managersElect() && (asynchronous(c.Rules) || t.k == 0 || t.degrade != 0) {
			p.risk("%s", cause.UnreplicatedCommits)
		}
	default:
		p.planAbsence(c, m, "while the server is down")
	}
	if p.Refused == "" {
		if primary && !c.traits().standbySite {
			p.Steps = []string{fmt.Sprintf("%s writes a checkpoint while writes continue", o.Member)}
		}
		p.step("%s shuts its server down and waits for its last checkpoint, for at most %v from now", o.Member, cmp.Or(o.Limit, DefaultRestartOrder))
		p.step("%s restarts it in the same role", o.Member)
	}
}

// foreignRefusal says why a request to a fenced member is refused. It is empty for a
// forced reinit that can be carried out.
func foreignRefusal(c *Cluster, m *Member, o *Order) string {
	why := refusal(m.Name, ReasonForeign)
	switch {
	case o.Kind != OrderReinit || c.Settings.Arbitration.databaseElects():
		return why
	case m.Status.Running:
		return why + ", and a server is running on it; stop that server first"
	case !o.Force:
		return why + ", which may be the only copy; a forced reinit moves it to the run directory and copies the primary's data"
	}
	return ""
}

// planCopyOfDamage protects a member's data from being replaced by a copy of a damaged primary.
func (p *Plan) planCopyOfDamage(c *Cluster) {
	primary, m := c.Member(c.Grant.Holder), c.Member(p.Order.Member)
	if p.Order.Kind != OrderReinit || p.Refused != "" || primary == nil || m == nil {
		return
	}
	if m.Status.DataCheck.Outvoted {
		p.risk("%s may have the only right rows, because the other members can be copies of damaged data; compare the rows first", m.Name)
	}
	switch {
	case primary.Status.DataCheck.State != DataCheckFailed:
	case p.Order.Force || m.Status.Data != DataPresent:
		p.risk("the data of %s is damaged, and the copy will have the same damage", primary.Name)
	default:
		p.refuse("the data of %s is damaged, and %s may have the only intact copy; switch over to an intact member first, or force the reinit", primary.Name, m.Name)
	}
}

// planReinitWithoutVolume keeps a copy out of the mount point of a tablespace or of the WAL. If the volume were
// mounted again, its outdated files would replace those of the copy.
func (p *Plan) planReinitWithoutVolume(m *Member) {
	switch _, missing := m.Status.Warnings.Get(AlarmFilesMissing); {
	case !missing || m.Status.Running:
	case p.Order.Force:
		p.risk("a volume of %s is missing; never mount it again after the copy, because the member would use its outdated files", m.Name)
	default:
		p.refuse("%s lacks a tablespace or its WAL directory; mount its volume, or force the reinit if that volume is permanently lost", m.Name)
	}
}
