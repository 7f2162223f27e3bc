// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file checks whether a DCF group's membership can be changed. The same check runs when the
// change is planned and again when a manager executes it, each time on the caller's own copy of the
// cluster records.

const (
	maxGroupNode   = 255
	leastDCFVoters = 3 // the database refuses to remove a voter when only this many remain
)

// tally holds the vote counts of a DCF group, computed from the records in the store.
type tally struct {
	lead  *Member
	total int // all votes
	live  int // votes of members that are connected to the leader
	asked string
}

// tallyOf counts a DCF group's votes. If the asked argument holds a poll ID, only members that have
// answered that poll count as live.
func tallyOf(c *Cluster, asked string) tally {
	t := tally{lead: c.Member(c.Grant.Holder), asked: asked}
	if c.GrantRev == 0 || t.lead == nil || t.lead.Status.Group.Role != GroupLeader {
		t.lead = nil
		return t
	}
	t.total = t.lead.Status.Group.Total
	for i := range c.Members {
		if m := &c.Members[i]; t.touches(m) {
			t.live += m.Status.Group.Weight
		}
	}
	return t
}

// touches reports whether a member is connected to the leader.
func (t *tally) touches(m *Member) bool {
	answered := m.Alive() && m.Status.Running && (t.asked == "" || m.Status.Group.Saw == t.asked)
	return answered && m.Status.Group.Majority && t.lead != nil && m.Status.Group.Leader == t.lead.Status.Group.Node
}

// after returns the total and live votes after a change. A member is stopped before it is removed,
// so its vote still counts toward the total but is not live.
func (t *tally) after(c *Cluster, ch *GroupChange) (total, live int) {
	m := c.Member(ch.Member)
	weight, living := 0, 0
	if m != nil {
		weight = m.Status.Group.Weight
		if t.touches(m) {
			living = weight
		}
	}
	switch {
	case ch.Kind == NodeJoins && ch.Role == GroupLogger:
		return t.total + 1, t.live
	case ch.Kind == NodeRole && ch.Role == GroupFollower:
		return t.total + 1, t.live + 1
	case ch.Kind == NodeJoins:
		return t.total, t.live
	case ch.Kind == NodeLeaves:
		return t.total, t.live - living
	}
	return t.total - weight, t.live - living
}

// changeObstacles lists all reasons why a DCF membership change is not possible now. The asked
// argument is the ID of the poll that members must have answered to count as live. It is empty
// during planning.
func changeObstacles(c *Cluster, ch *GroupChange, asked string) (found []Obstacle) {
	block := func(k ObstacleKind, format string, args ...any) {
		found = append(found, Obstacle{Kind: k, Member: ch.Member, Why: fmt.Sprintf(format, args...)})
	}
	t, m := tallyOf(c, asked), c.Member(ch.Member)
	switch {
	case !c.Settings.Arbitration.hasGroup():
		block(ObstacleMode, "this cluster has no DCF group")
		return found
	case c.MinorityRev != 0 && c.Minority.Step != MinorityDone:
		block(ObstacleHolder, "%s runs in minority mode, or is about to", c.Minority.Survivor)
	case t.lead == nil:
		block(ObstacleNoPrimary, "the group has no leader")
	}
	if c.RequestRev != 0 {
		block(ObstacleUnderWay, "a %s requested by %s is already in progress", c.Request.Kind, c.Request.By)
	}
	switch ch.Kind {
	case NodeJoins:
		if m != nil && t.touches(m) {
			block(ObstacleSettings, "%s: its node is already in the group", m.Name)
		}
		joinObstacles(c, ch, block)
	case NodeLeaves, NodeRole:
		switch {
		case ch.Member == "" && ch.Kind == NodeLeaves && ch.Node > 0:
		case m == nil || !m.Known:
			block(ObstacleMissing, "%s", refusal(ch.Member, ReasonNotThere))
		case slices.Contains(c.Regroup.Outside, ch.Member):
			block(ObstacleMissing, "%s: its node is not in the group", ch.Member)
		case ch.Node != 0 && ch.Node != m.Status.Group.Node:
			block(ObstacleSettings, "%s: its node has number %d, not %d", ch.Member, m.Status.Group.Node, ch.Node)
		}
		if c.GrantRev != 0 && c.Grant.Holder == ch.Member {
			block(ObstacleLeader, "%s leads the group; switch over first", ch.Member)
		}
		if ch.Kind == NodeRole && m != nil {
			roleObstacles(c, ch, m, &t, block)
		}
	default:
		block(ObstacleSettings, "%v is not a valid change of a group: want joins, leaves or role", ch.Kind)
	}
	if len(found) > 0 {
		return found
	}
	if total, live := t.after(c, ch); live < total/2+1 {
		block(ObstacleMajority, "the group would lose its majority: %d of %d votes would be connected to the leader, and more than half must be", live, total)
	}
	return found
}

func joinObstacles(c *Cluster, ch *GroupChange, block func(ObstacleKind, string, ...any)) {
	at, err := netip.ParseAddrPort(ch.Address)
	node := nodeOf(c, ch)
	switch {
	case err != nil || at.Port() == 0:
		block(ObstacleSettings, "address %q: want the IP address and port at which its server listens for the group", ch.Address)
	case node < 1 || node > maxGroupNode:
		block(ObstacleSettings, "node %d: want its number in the group, 1 to %d", node, maxGroupNode)
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Status.Group.Node == node && m.Name != ch.Member && !slices.Contains(c.Regroup.Outside, m.Name) {
			block(ObstacleSettings, "node number %d belongs to %s", node, m.Name)
		}
	}
	switch ch.Role {
	case GroupPassive, GroupLogger:
	case GroupFollower:
		block(ObstacleRole, "a node must join without a vote: add it as passive, and change it to follower when it has caught up")
	default:
		block(ObstacleSettings, "role %v: a node joins as passive or logger", ch.Role)
	}
}

func roleObstacles(c *Cluster, ch *GroupChange, m *Member, t *tally, block func(ObstacleKind, string, ...any)) {
	logger, behind := m.Status.Group.Role == GroupLogger, m.Status.LSN.Behind(lastKnown(c))
	switch {
	case ch.Role == GroupLogger || logger:
		block(ObstacleRole, "%s: a node cannot change to or from logger while it is in the group: remove it, and add it again", m.Name)
	case ch.Role != GroupPassive && ch.Role != GroupFollower:
		block(ObstacleSettings, "role %v: want passive or follower", ch.Role)
	case (m.Status.Group.Weight == 0) == (ch.Role == GroupPassive):
		block(ObstacleRole, "%s is already %s", m.Name, ch.Role)
	case !m.Alive():
		block(ObstacleMissing, "%s; start it, because it executes the request", refusal(m.Name, ReasonDead))
	case !t.touches(m):
		block(ObstacleNotReady, "%s: its server is not connected to the leader", m.Name)
	case ch.Role == GroupFollower && behind > maxHandOverLag:
		block(ObstacleBehind, "%s is %s of WAL behind, and its vote would delay writes", m.Name, behind)
	case ch.Role == GroupPassive && t.total <= leastDCFVoters:
		block(ObstacleMajority, "the group has %d votes, and a vote can be removed only while it has more than %d", t.total, leastDCFVoters)
	}
}

// planRegroup plans adding a node, removing one, or changing its role.
func (p *Plan) planRegroup(c *Cluster) {
	if p.Order.Change == nil {
		p.Refused = "the request specifies no change"
		return
	}
	ch := *p.Order.Change
	if r := &c.Regroup; r.ID != "" {
		p.block(ObstacleUnderWay, r.Change.Member, "a change of the group (%s %s) requested by %s is already in progress",
			cmp.Or(r.Change.Member, "a node"), r.Change.Kind, r.By)
	}
	p.Obstacles = append(p.Obstacles, changeObstacles(c, &ch, "")...)
	if len(p.Obstacles) > 0 {
		p.refuseObstacles()
		return
	}
	ch.Node = nodeOf(c, &ch)
	p.Order.Change, p.Target = &ch, ch.Member
	who := cmp.Or(string(ch.Member), fmt.Sprintf("node %d", ch.Node))
	t := tallyOf(c, "")
	total, live := t.after(c, &ch)
	switch ch.Kind {
	case NodeJoins:
		p.Steps = []string{
			fmt.Sprintf("%s adds node %d at %s to the group as %s", c.Grant.Holder, ch.Node, ch.Address, ch.Role),
			fmt.Sprintf("the server of %s may run from then on; if it has no data, the data is copied first", who),
		}
	case NodeLeaves:
		if m := c.Member(ch.Member); m != nil && m.Alive() {
			p.Steps = []string{fmt.Sprintf("%s stops its server, and keeps it stopped", who)}
		} else {
			p.Risk = fmt.Sprintf("make sure that the server of %s is stopped: it is not notified of its removal, and would keep requesting votes", who)
		}
		p.step("%s removes node %d from the group", c.Grant.Holder, ch.Node)
	case NodeRole:
		p.Steps = []string{fmt.Sprintf("%s asks the group to make it %s", who, ch.Role)}
	}
	p.step("the change is complete when a majority has applied it; %d of %d votes are then connected to the leader", live, total)
	if old := t.live - (t.total/2 + 1); live == total/2+1 && old > 0 {
		p.risk("writes stop as soon as one more vote is lost")
	}
}

// nodeOf returns the number of the node that a change affects, or 0 if unknown.
func nodeOf(c *Cluster, ch *GroupChange) int {
	if m := c.Member(ch.Member); ch.Node == 0 && m != nil {
		return m.Status.Group.Node
	}
	return ch.Node
}

// leaderIndex returns the end of the leader's log in its answer to a poll, or 0 if it has not answered.
func leaderIndex(c *Cluster, poll string) uint64 {
	if t := tallyOf(c, poll); t.lead != nil && t.lead.Status.Group.Saw == poll {
		return t.lead.Status.Group.Index
	}
	return 0
}

// majorityHas reports whether a majority of the voters after a change of role has answered a poll, and
// has the log up to the given index.
func majorityHas(c *Cluster, ch *GroupChange, poll string, index uint64) bool {
	t, sum := tallyOf(c, poll), 0
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case !t.touches(m) || m.Status.Group.Index < index:
		case m.Name != ch.Member:
			sum += m.Status.Group.Weight
		case ch.Role == GroupFollower:
			sum++
		}
	}
	total, _ := t.after(c, ch)
	return sum > total/2
}

// regroupTxn returns the transaction that submits the request.
func (p *Plan) regroupTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	return dcs.Txn{
		If: append(guard, dcs.Cond{Key: k.regroup(), Modified: c.RegroupRev}, dcs.Cond{Key: k.minority(), Modified: c.MinorityRev}),
		Then: []dcs.Op{{Key: k.regroup(), Value: encode(Regroup{
			ID: by.ID, Change: *p.Order.Change, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall, Outside: c.Regroup.Outside,
		})}},
	}
}
