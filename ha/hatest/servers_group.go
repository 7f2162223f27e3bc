// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// NewGroup returns a set whose servers are the voting nodes of one DCF group, numbered from 1. Start
// their managers with [Server.Config], and they create the database.
//
// Whenever running servers have a majority, they at once elect the one with the most WAL, or the first
// among equals. A leader that is replaced exits. A leader that loses its majority keeps its role for six
// seconds, as with the default dcf_election_timeout, and then exits. A write in that time is in doubt: [Server.Write]
// waits and fails, but the row is in the leader's WAL, and survives if that server becomes the leader again.
//
// Minority mode ends when the server stops. The membership is fixed, so [ha.Admin.ChangeGroup] fails.
func NewGroup(names ...ha.MemberID) *Servers {
	s, g := NewServers(), &serverGroup{}
	for _, v := range s.distinct(names) {
		g.nodes = append(g.nodes, &serverNode{Server: v, number: len(g.nodes) + 1})
	}
	s.mode = g
	return s
}

// leaderGrace is how long a leader runs without a majority: twice the default dcf_election_timeout.
const leaderGrace = 6 * time.Second

// serverGroup is the mode of a DCF group. A follower streams from its leader like any standby.
type serverGroup struct{ nodes []*serverNode }

// serverNode is a server's state in its group.
type serverNode struct {
	*Server
	number int
	term   ha.Term
	votes  int         // that it needs in minority mode; 0 in normal mode
	leader *serverNode // nil if it knows none
	exit   *time.Timer // ends a leader that has no majority; otherwise nil
}

func (n *serverNode) leads() bool { return n.leader == n }

// isBehind reports whether the node's WAL ends before that of another.
func (n *serverNode) isBehind(o *serverNode) bool {
	if n.timeline != o.timeline {
		return n.timeline < o.timeline
	}
	return len(n.log) < len(o.log)
}

func (g *serverGroup) configure(v *Server, cfg *ha.Config) {
	cfg.Settings.Arbitration = ha.ArbitrationDCF
	for _, n := range g.nodes {
		if n.serverState == v.serverState {
			cfg.Engine = groupEngine{v, g, n}
		}
	}
}

func (g *serverGroup) commitsLocked(primary *Server) bool {
	return slices.ContainsFunc(g.nodes, func(n *serverNode) bool { return n.serverState == primary.serverState && g.hasMajority(n) })
}

func (g *serverGroup) hasMajority(leader *serverNode) bool {
	return len(g.followers(leader)) >= g.needed(leader)
}

func (g *serverGroup) needed(n *serverNode) int {
	if n.votes > 0 {
		return n.votes
	}
	return len(g.nodes)/2 + 1
}

// peers returns the responding nodes that have n's database and meet a condition. They can include n.
func (g *serverGroup) peers(n *serverNode, meets func(*serverNode) bool) (all []*serverNode) {
	for _, o := range g.nodes {
		if o.responds() && o.systemID == n.systemID && meets(o) {
			all = append(all, o)
		}
	}
	return all
}

// voters returns the nodes that would vote for n. Nodes in different run modes ignore each other's requests.
func (g *serverGroup) voters(n *serverNode) []*serverNode {
	return g.peers(n, func(o *serverNode) bool { return (o.votes > 0) == (n.votes > 0) && !n.isBehind(o) })
}

// followers returns the nodes that accept the WAL of a leader.
func (g *serverGroup) followers(leader *serverNode) []*serverNode {
	return g.peers(leader, func(o *serverNode) bool { return o == leader || (!o.leads() && o.term <= leader.term) })
}

func (g *serverGroup) settleLocked() {
	for _, n := range g.nodes {
		if n.leads() && n.responds() && g.isDeposed(n) {
			n.exitLocked()
		}
		if !n.running {
			n.votes = 0
			n.standby = true
			n.setLeader(nil)
		}
	}
	for _, n := range g.nodes {
		led := len(g.peers(n, (*serverNode).leads)) > 0
		if n.responds() && !led && len(g.voters(n)) >= g.needed(n) && g.isBest(n) {
			g.elect(n)
		}
	}
	for _, n := range g.nodes {
		if n.responds() && !n.leads() {
			g.follow(n)
		}
		g.scheduleExit(n)
	}
}

// scheduleExit starts the grace period of a leader that has lost its majority, or cancels it.
func (g *serverGroup) scheduleExit(n *serverNode) {
	isDue := n.leads() && n.responds() && !g.hasMajority(n)
	if isDue == (n.exit != nil) {
		return
	}
	n.pokeLocked()
	if !isDue {
		n.exit.Stop()
		n.exit = nil
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(leaderGrace, func() {
		n.set.mu.Lock()
		defer n.set.mu.Unlock()
		if n.exit == timer { // Stop does not wait for a function that has begun
			n.exitLocked()
			n.set.changedLocked()
		}
	})
	n.exit = timer
}

func (g *serverGroup) isDeposed(leader *serverNode) bool {
	return len(g.peers(leader, func(o *serverNode) bool { return o.term > leader.term })) > 0
}

// isBest reports whether no responding node in the same run mode has more WAL.
func (g *serverGroup) isBest(n *serverNode) bool {
	return len(g.peers(n, func(o *serverNode) bool { return (o.votes > 0) == (n.votes > 0) && n.isBehind(o) })) == 0
}

func (g *serverGroup) elect(n *serverNode) {
	for _, o := range g.peers(n, func(*serverNode) bool { return true }) {
		n.term = max(n.term, o.term)
	}
	n.term++
	if n.votes > 0 {
		n.term += aloneStep - 1
	}
	n.standby = false
	n.beginLocked(uint32(n.term))
	n.setLeader(n)
}

// follow connects a node to the leader, if there is one, and removes the entries that conflict with its WAL.
func (g *serverGroup) follow(n *serverNode) {
	leaders := g.peers(n, (*serverNode).leads)
	if len(leaders) == 0 {
		n.setLeader(nil)
		return
	}
	leader := leaders[0]
	common := 0
	for common < min(len(n.log), len(leader.log)) && n.log[common].id == leader.log[common].id {
		common++
	}
	n.log = slices.Clip(n.log[:common])
	n.timeline = min(n.timeline, leader.timeline)
	n.term = leader.term
	n.setLeader(leader)
}

func (n *serverNode) setLeader(leader *serverNode) {
	n.upstream = ha.Upstream{}
	if leader != nil && leader != n {
		n.upstream = leader.Upstream()
	}
	if n.leader != leader {
		n.leader = leader
		n.pokeLocked()
	}
}

// groupEngine is the engine of a server in a group.
type groupEngine struct {
	*Server
	group *serverGroup
	node  *serverNode
}

var _ ha.GroupMember = groupEngine{}

// Observe implements ha.Engine.
func (e groupEngine) Observe(ctx context.Context) (ha.Observation, error) {
	if err := ctx.Err(); err != nil {
		return ha.Observation{}, err
	}
	e.set.mu.Lock()
	defer e.set.mu.Unlock()
	o := e.observeLocked()
	o.Address, o.Receivers = "", nil
	if o.Answers || o.Data == ha.DataNone {
		o.Group = e.viewLocked()
	}
	return o, nil
}

// viewLocked returns the group as the node sees it.
func (e groupEngine) viewLocked() *ha.Group {
	n := e.node
	view := &ha.Group{Node: n.number, Role: ha.GroupFollower, Term: n.term, Index: uint64(len(n.log))}
	if n.leads() {
		view.Role = ha.GroupLeader
	}
	if n.leader != nil {
		view.Leader, view.Majority = n.leader.number, n.leader.exit == nil
	}
	if n.votes > 0 {
		view.Mode = ha.RunMinority
	}
	if len(e.group.nodes) > 1 {
		view.Alone = 1
	}
	for _, o := range e.group.nodes {
		other := ha.GroupNode{Node: o.number, Role: ha.GroupFollower, Weight: 1}
		if o == n.leader {
			other.Role = ha.GroupLeader
		}
		if n.leads() && o.leader == n {
			other.Index = uint64(len(o.log))
		}
		view.Nodes = append(view.Nodes, other)
	}
	return view
}

// Start implements ha.Engine.
func (e groupEngine) Start(ctx context.Context, _ ha.StartSpec) error {
	return e.do(ctx, "start", e.joinLocked)
}

// Promote implements ha.Engine. The leader hands over, and exits.
func (e groupEngine) Promote(ctx context.Context, _ ha.PromoteSpec) error {
	return e.do(ctx, "promote", func() error {
		n := e.node
		switch {
		case !n.responds():
			return errServerNotRunning
		case n.leads():
			return nil
		case n.leader == nil || len(e.group.voters(n)) < e.group.needed(n):
			return errNotElected
		}
		n.leader.exitLocked()
		e.group.elect(n)
		return nil
	})
}

// SetRunMode implements ha.GroupMember.
func (e groupEngine) SetRunMode(ctx context.Context, mode ha.RunMode, votes int) error {
	return e.do(ctx, "set the run mode of", func() error {
		if !e.responds() {
			return errServerNotRunning
		}
		e.node.votes = 0
		if mode == ha.RunMinority {
			e.node.votes = max(votes, 1)
		}
		return nil
	})
}
