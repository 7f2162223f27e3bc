// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Member plans the restart or reinit of one member.
func (p *Plan) Member(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	p.Target = o.Member
	primary := o.Member != "" && c.Primary == o.Member
	switch {
	case m == nil || !m.Known:
		p.refuseMissing()
	case !m.Alive:
		p.Refused = managerDown(o.Member) + "; start it, because it executes the request"
	case m.State == chart.StateFenced && foreignRefusal(c, m, o) != "":
		p.Refused = foreignRefusal(c, m, o)
	case m.OrderIsCurrent:
		p.refuse("a %s of %s requested by %s is already in progress", m.Order.Kind, o.Member, m.Order.By)
	case o.Limit < 0 || o.Limit > c.MaxLimit:
		p.refuse("limit %v: want 0 to %v", o.Limit, c.MaxLimit)
	case o.Reinit:
		p.planReinit(c, m, primary)
	default:
		p.planRestart(c, m, primary)
	}
	p.planCopyOfDamage(c)
}

func (p *Plan) planReinit(c *Cluster, m *Member, primary bool) {
	o, holder := &p.Order, c.Primary
	if c.SharesData {
		p.Refused = "all members share one copy of the data, on the shared storage: there is nothing to copy"
		return
	}
	switch {
	case primary:
		p.Refused = IsPrimary(o.Member) + ", and the others copy its data; switch over first"
		return
	case !c.Locked || !c.Promoted:
		p.Refused = "there is no primary to copy from"
		return
	case !m.Spared && !o.Force:
		p.refuse("%s has the only copy besides %s's that the synchronous set relies on: fewer than %d other standbys are streaming; use force to replace its data anyway",
			o.Member, holder, c.K)
		return
	case !m.Spared:
		p.Risk = fmt.Sprintf("if %s is lost before the copy finishes, acknowledged writes are lost; until then writes may be blocked. "+
			"If gausskit verify has reported an undecided difference, compare the rows first, because the copy that is deleted may be the right one", holder)
	case m.Counted && o.Force:
		p.Risk = fmt.Sprintf("a forced reinit does not wait until other standbys have the writes that %s has confirmed; they are lost if %s fails before that", o.Member, holder)
	case m.Counted:
		p.step("%s removes %s from the synchronous set; other standbys confirm all the WAL that it has", holder, o.Member)
	}
	if p.planReinitWithoutVolume(m); p.Refused != "" {
		return
	}
	p.noteOwnCommits(m)
	otherCopy := slices.ContainsFunc(c.Members, func(o Member) bool { return o.Name != m.Name && o.Alive && o.Streaming })
	if lastCopy := m.HasData && m.State != chart.StateFenced && !otherCopy; lastCopy && c.K == 0 {
		p.risk("no other standby is streaming; if %s is lost before the copy finishes, the whole database can be lost", holder)
	}
	if m.State == chart.StateFenced {
		p.step("%s moves the contents of its data directory to its run directory, and deletes nothing", o.Member)
	} else {
		p.step("%s stops its server and deletes its data", o.Member)
	}
	p.step("%s copies the data of %s and follows it", o.Member, holder)
}

// noteOwnCommits states the risk of giving up a member that may have commits that the primary lacks.
func (p *Plan) noteOwnCommits(m *Member) {
	if m.HoldsRejoin {
		p.risk("%s has raised rejoin-held, so it may have the only copy of acknowledged commits; export them first, as gausskit explain rejoin-held describes", m.Name)
	}
}

func (p *Plan) planRestart(c *Cluster, m *Member, primary bool) {
	o, before := &p.Order, m.RestartObstacle
	switch {
	case primary && c.DatabaseElects:
		p.Refused = IsPrimary(o.Member) + "; switch over first"
	case primary && !o.Primary:
		p.Refused = IsPrimary(o.Member) + "; its server is restarted only if the request allows that (Primary)"
	case m.State != chart.StateStandby && m.State != chart.StatePrimary:
		p.refuse("%s cannot be restarted in state %s", o.Member, m.State)
	case before != "" && (primary || !o.Force):
		p.Refused = o.Member + ": " + before
	case !m.PendingRestart && !o.Force && (primary || !m.HasNewLimits):
		p.Refused = o.Member + ": no changed setting requires a restart"
	case primary:
		p.Risk = fmt.Sprintf("writes stop until the server is up again; if it is not up %v after its stop, another member takes over, which empties unlogged tables", c.RestartLimit)
		if c.MayCommitAlone {
			p.risk("%s", cause.UnreplicatedCommits)
		}
	case m.Counted && !m.OthersConfirm:
		p.Risk = "writes are blocked while the server is down, because too few other standbys can confirm them"
	}
	if p.Refused == "" {
		if primary {
			p.Steps = []string{fmt.Sprintf("%s writes a checkpoint while writes continue", o.Member)}
		}
		p.step("%s shuts its server down and waits for its last checkpoint, for at most %v from now", o.Member, cmp.Or(o.Limit, c.RestartTimeout))
		p.step("%s restarts it in the same role", o.Member)
	}
}

// foreignRefusal says why a request to a fenced member is refused. It is empty for a
// forced reinit that can be carried out.
func foreignRefusal(c *Cluster, m *Member, o *Order) string {
	why := otherDatabase(m.Name)
	switch {
	case !o.Reinit || c.DatabaseElects:
		return why
	case m.Running:
		return why + ", and a server is running on it; stop that server first"
	case !o.Force:
		return why + ", which may be the only copy; a forced reinit moves it to the run directory and copies the primary's data"
	}
	return ""
}

// planCopyOfDamage protects a member's data from being replaced by a copy of a damaged primary.
func (p *Plan) planCopyOfDamage(c *Cluster) {
	primary, m := c.Member(c.Primary), c.Member(p.Order.Member)
	if !p.Order.Reinit || p.Refused != "" || primary == nil || m == nil {
		return
	}
	if m.Outvoted {
		p.risk("%s may have the only right rows, because the other members can be copies of damaged data; compare the rows first", m.Name)
	}
	switch {
	case !primary.Damaged:
	case p.Order.Force || !m.HasData:
		p.risk("the data of %s is damaged, and the copy will have the same damage", primary.Name)
	default:
		p.refuse("the data of %s is damaged, and %s may have the only intact copy; switch over to an intact member first, or force the reinit", primary.Name, m.Name)
	}
}

// planReinitWithoutVolume keeps a copy out of the mount point of a tablespace or of the WAL. If the volume were
// mounted again, its outdated files would replace those of the copy.
func (p *Plan) planReinitWithoutVolume(m *Member) {
	switch {
	case !m.FilesMissing || m.Running:
	case p.Order.Force:
		p.risk("a volume of %s is missing; never mount it again after the copy, because the member would use its outdated files", m.Name)
	default:
		p.refuse("%s lacks a tablespace or its WAL directory; mount its volume, or force the reinit if that volume is permanently lost", m.Name)
	}
}
