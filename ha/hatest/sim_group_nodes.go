// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates the membership of a group whose database elects its leader. The member list
// is stored in the log, and each server uses the latest list in its own log. A server that was
// removed, or missed a change, therefore still counts votes as before.

// roster gives each member's role in the group, from a given log record onwards. GroupUnknown means
// that the member is not in the group.
type roster struct {
	from  int // log position, in records, at which the roster takes effect
	roles [maxMembers]ha.GroupRole
}

func (c *Cluster) firstRoster() []roster {
	r := roster{}
	for i := range c.members {
		r.roles[i] = ha.GroupFollower
		if i >= len(c.members)-c.opt.GroupPassive {
			r.roles[i] = ha.GroupPassive
		}
	}
	return []roster{r}
}

// roleOf returns another member's role according to this member's log.
func (m *member) roleOf(o *member) ha.GroupRole {
	if len(m.group.rosters) == 0 {
		m.group.rosters = m.c.firstRoster()
	}
	return m.group.rosters[len(m.group.rosters)-1].roles[o.i]
}

func (m *member) weightOf(o *member) int {
	if r := m.roleOf(o); r == ha.GroupFollower || r == ha.GroupLogger {
		return 1
	}
	return 0
}

// weight returns the weight of a member's vote according to its own log.
func (m *member) weight() int { return m.weightOf(m) }

// electable reports whether a member may ask for votes.
func (m *member) electable() bool { return m.roleOf(m) == ha.GroupFollower }

// votes returns the group's total number of votes, according to this member's log. The quorum
// method returns how many of them are needed.
func (m *member) votes() int {
	n := 0
	for _, o := range m.c.members {
		n += m.weightOf(o)
	}
	return n
}

func (m *member) quorum() int { return m.votes()/2 + 1 }

// enrol copies another member's membership lists, up to the given log position.
func (m *member) enrol(from *member, records int) {
	from.roleOf(from)
	m.group.rosters = slices.DeleteFunc(slices.Clone(from.group.rosters), func(r roster) bool { return r.from > records })
}

var (
	errNotLeader = errors.New("hatest: not the leader of the group")
	errFewVotes  = errors.New("hatest: the group has too few voters to remove one")
)

// regroup applies a membership change. As in the DCF library, the change takes effect as soon as
// the leader accepts it.
func (m *member) regroup(ch *ha.GroupChange) error {
	c, lead := m.c, m
	if ch.Kind == ha.NodeRole {
		if m.group.leader == 0 {
			return errNotLeader
		}
		lead = c.members[m.group.leader-1]
		if lead != m && (!c.reaches(m.i, lead.i) || !c.reaches(lead.i, m.i)) {
			return errNotLeader
		}
	}
	g := &lead.group
	if !lead.serves() || g.role != ha.GroupLeader || !g.ready || ch.Node < 1 || ch.Node > len(c.members) {
		return errNotLeader
	}
	o := c.members[ch.Node-1]
	old, role := lead.roleOf(o), ch.Role
	if ch.Kind == ha.NodeLeaves {
		role = ha.GroupUnknown
	}
	switch {
	case old == role:
		return nil
	case ch.Kind == ha.NodeJoins && old != ha.GroupUnknown, ch.Kind != ha.NodeJoins && old == ha.GroupUnknown, o == lead:
		return errNotLeader
	case ch.Kind == ha.NodeRole && role == ha.GroupPassive && lead.votes() <= 3:
		return errFewVotes
	}
	last := &g.rosters[len(g.rosters)-1]
	if last.from > g.commit {
		c.judge.fail("G7: the group is changed again before the previous change is committed")
	}
	next := roster{roles: last.roles}
	next.roles[o.i] = role
	lead.db.flushed = lead.db.write(0, ownRecord, uint32(g.term))
	next.from = lead.db.flushed
	g.rosters = append(slices.Clip(g.rosters), next)
	if role == ha.GroupUnknown {
		lead.tell("%s is out of the group", o.name)
	} else {
		lead.tell("%s is %s in the group", o.name, role)
	}
	c.judge.regrouped(*ch)
	lead.advance()
	lead.groupPump()
	return nil
}

// writeCheckpoint makes a group's leader write a checkpoint record.
func (m *member) writeCheckpoint() {
	if m.c.opt.Group && m.group.role == ha.GroupLeader {
		m.db.flushed = m.db.write(0, ownRecord, uint32(m.group.term))
		m.advance()
		m.groupPump()
	}
}

// Starve prevents a member from receiving WAL from the current leader, as if the leader had removed
// the WAL that it needs next. The condition ends with a full copy, or when the member receives WAL
// from another leader. Starve does nothing if it would leave the leader without a replicating
// majority.
func (c *Cluster) Starve(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !c.opt.Group || m.group.leader == 0 || m.group.leader == m.i+1 {
		return
	}
	lead, fed := c.members[m.group.leader-1], 0
	r := c.Records()
	for _, o := range c.members {
		if o != m && o.group.starved != m.group.leader && c.keepsLog(o, r) {
			fed += lead.weightOf(o)
		}
	}
	if fed >= lead.quorum() {
		m.tell("takes no log of %s any more", lead.name)
		m.group.starved, m.group.lacks = m.group.leader, m.db.flushed
	}
}

// keepsLog reports whether a member will continue to store WAL and vote. It must either have the
// WAL or be able to fetch it from the leader. The result is false for a member that is about to be
// rebuilt, leave the group or become passive.
func (c *Cluster) keepsLog(o *member, r *ha.Cluster) bool {
	copied := r.MinorityRev != 0 && o.name != r.Minority.Survivor && !slices.Contains(r.Minority.Rebuilt, o.name)
	x := r.Member(o.name)
	if x != nil && x.OrderRev != 0 && x.Order.Kind == ha.OrderReinit {
		copied = true
	}
	ch := &r.Regroup.Change
	stopped := !o.db.running || x == nil || !x.Alive() // a server without a manager is treated as stopped
	leaves := r.Regroup.Agreed && ch.Member == o.name && ((ch.Kind == ha.NodeLeaves && stopped) || (ch.Kind == ha.NodeRole && ch.Role == ha.GroupPassive))
	return o.db.data == ha.DataPresent && !o.copying && !copied && !leaves
}

// doNode implements the "node" script command, which requests a membership change.
func doNode(c *Cluster, args []string) error {
	ch := ha.GroupChange{Kind: ha.NodeRole, Member: ha.MemberID(args[0])}
	m := c.member(ch.Member)
	switch args[1] {
	case "joins":
		ch.Kind, ch.Role = ha.NodeJoins, ha.GroupPassive
	case "logger":
		ch.Kind, ch.Role = ha.NodeJoins, ha.GroupLogger
	case "leaves":
		ch.Kind = ha.NodeLeaves
	case "passive":
		ch.Role = ha.GroupPassive
	case "follower":
		ch.Role = ha.GroupFollower
	default:
		return fmt.Errorf("want joins, logger, leaves, passive or follower, not %q", args[1])
	}
	if ch.Kind == ha.NodeJoins {
		ch.Node, ch.Address = m.i+1, fmt.Sprintf("10.0.0.%d:7000", m.i+1)
	}
	c.Order(ch.Order("as wanted"))
	return nil
}

// regrouped checks a membership change that the leader has applied. The change may be applied late,
// but not after it was reported to the operator as not executed.
func (j *judge) regrouped(ch ha.GroupChange) {
	g := &j.groups
	if r := &j.c.store.records().Regroup; r.ID != "" {
		g.regrouped = r.ID
	} else if g.denied.ID != "" && g.denied.Change == ch {
		j.fail("G7: the group applies the change to %s, which was reported as not applied", ch.Member)
	}
}

// regroupAnswered checks that the reported result of a membership change matches what the group
// actually did.
func (j *judge) regroupAnswered(r *ha.Cluster) {
	g := &j.groups
	old := g.order
	g.order = r.Regroup
	if old.ID == "" || old.ID == r.Regroup.ID {
		return
	}
	i := slices.IndexFunc(r.Answers, func(a ha.Answer) bool { return a.ID == old.ID })
	if i < 0 {
		j.fail("G7: a request to change the group ended without a result")
		return
	}
	ch := &old.Change
	switch a := r.Answers[i]; a.Code {
	case ha.AnswerDone:
		o := j.c.members[ch.Node-1]
		role := ch.Role
		if ch.Kind == ha.NodeLeaves {
			role = ha.GroupUnknown
		}
		for _, m := range j.c.members {
			if m.group.role != ha.GroupLeader || !m.serves() || !m.group.ready {
				continue
			}
			n := 0
			for _, x := range j.c.members {
				if !x.copying && x.roleOf(o) == role {
					n += m.weightOf(x)
				}
			}
			if n < m.quorum() {
				j.fail("G7: the change to %s is reported as done, but the members that have the change hold only %d of %d votes", o.name, n, m.quorum())
			}
		}
	case ha.AnswerRefused, ha.AnswerFailed:
		g.denied = old
		if g.regrouped == old.ID {
			j.fail("G7: the change to %s is reported as not applied (%s), but the group applied it", ch.Member, a.Why)
		}
	}
}
