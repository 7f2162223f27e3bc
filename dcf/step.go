// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// StepKind is what a [Step] does.
type StepKind uint8

// The kinds of steps.
const (
	StepAdd    StepKind = iota // a node joins, as PASSIVE: "gs_ctl member -O add"
	StepChange                 // role, group or priority change: "gs_ctl changerole"
	StepRemove                 // a node leaves: "gs_ctl member -O remove"; its server must be stopped manually
)

var stepNames = [...]string{"add", "change", "remove"}

// String returns "add", "change" or "remove".
func (k StepKind) String() string { return enum.Name(k, stepNames[:]) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (k StepKind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Step is one membership change in a running group. It is comparable.
type Step struct {
	Kind     StepKind
	Node     Node // the node after the step, or the removed node for StepRemove
	Role     bool // true if a StepChange changes the node's role
	Group    bool // true if a StepChange changes the node's group
	Priority bool // true if a StepChange changes the node's priority
}

// String describes the step in one line, for example "change node 4: role FOLLOWER, group 2".
func (s Step) String() string {
	text := fmt.Sprintf("%s node %d", s.Kind, s.Node.ID)
	switch s.Kind {
	case StepAdd:
		text += fmt.Sprintf(" at %s as %s", s.Node.Addr, RolePassive)
	case StepChange:
		sep := ": "
		if s.Role {
			text, sep = text+sep+"role "+s.Node.Role.String(), ", "
		}
		if s.Group {
			text, sep = text+sep+"group "+strconv.Itoa(s.Node.Group), ", "
		}
		if s.Priority {
			text += sep + "priority " + strconv.Itoa(s.Node.Priority)
		}
	}
	return text
}

// ChangeJSON returns a [StepChange] in the format of the library's dcf_change_member
// (parse_change_member_single in metadata.c). It returns "" for other steps.
func (s Step) ChangeJSON() string {
	if s.Kind != StepChange {
		return ""
	}
	text := fmt.Sprintf(`[{"stream_id":%s,"node_id":%s`, s.Node.raw(keyStream), s.Node.raw(keyNode))
	if s.Role {
		text += `,"role":` + s.Node.raw(keyRole)
	}
	if s.Group {
		text += `,"group":` + s.Node.raw(keyGroup)
	}
	if s.Priority {
		text += `,"priority":` + s.Node.raw(keyPriority)
	}
	return text + "}]"
}

// Apply returns the configuration that results from the step.
func (s Step) Apply(c Config) Config {
	c = c.Clone()
	i := c.index(s.Node.normal().Stream, s.Node.ID)
	switch {
	case s.Kind == StepAdd && i < 0:
		c.Nodes = append(c.Nodes, s.Node)
	case s.Kind == StepRemove && i >= 0:
		c.Nodes = slices.Delete(c.Nodes, i, i+1)
	case s.Kind == StepChange && i >= 0:
		n := &c.Nodes[i]
		if s.Role {
			n.Role = s.Node.Role
		}
		if s.Group {
			n.Group = s.Node.Group
		}
		if s.Priority {
			n.Priority = s.Node.Priority
		}
	}
	return c
}

// Steps plans the membership changes that take a running group from one configuration to another.
// It considers the stream that the database server uses. The steps are needed because editing
// dcf_config has no effect once a group has been started. Nodes join first, then roles, groups and
// priorities change, and then nodes leave, so that the group never has too few voters. Nodes whose
// address changes leave and rejoin at the end.
//
// Each step must be in effect on all nodes before the next begins. Removing a node crashes the
// library on nodes that have not yet connected to it, so wait a few seconds after adding a node.
// The leader can neither leave nor become passive; make another node the leader first. A change
// between LEADER and FOLLOWER needs no step, because the configured leader is only a preference.
//
// The returned problems describe the changes that a running group cannot apply: changing a weight
// (a joining node has weight 1), changing to or from LOGGER, making a node passive when too few
// votes would remain, and exceeding the node limit at an intermediate step. The steps are complete
// only if there are no problems.
func Steps(from, to Config) ([]Step, Problems) {
	p := stepPlanner{from: from, to: to, now: from}
	p.each(to, func(n Node) { p.join(n) })
	p.each(to, func(n Node) { p.change(n, true) })
	p.each(to, func(n Node) { p.change(n, false) })
	p.each(from, func(n Node) {
		if p.to.index(ServerStream, n.ID) < 0 {
			p.do(Step{Kind: StepRemove, Node: n.normal()})
		}
	})
	p.each(to, func(n Node) { p.move(n) })
	return p.steps, p.found
}

type stepPlanner struct {
	from, to Config
	now      Config // the configuration after the steps so far
	steps    []Step
	found    Problems
}

func (p *stepPlanner) each(c Config, do func(Node)) {
	for _, n := range c.Nodes {
		if n = n.normal(); n.Stream == ServerStream {
			do(n)
		}
	}
}

func (p *stepPlanner) reject(r Reason, n Node, key, detail string) {
	p.found = append(p.found, Problem{Reason: r, Index: p.to.index(ServerStream, n.ID), Key: key, Text: n.raw(key), Offset: -1, Detail: detail})
}

func (p *stepPlanner) do(s Step) {
	if s.Kind == StepChange && s.Role && s.Node.Role == RolePassive {
		if err := p.now.Votes(ServerStream).CanBecomePassive(s.Node.ID); err != nil {
			p.reject(ReasonNotOnline, s.Node, keyRole, err.Error())
			return
		}
	}
	p.now = s.Apply(p.now)
	p.steps = append(p.steps, s)
	if s.Kind == StepAdd && len(p.now.Nodes) > MaxServerNodes {
		p.reject(ReasonTooManyNodes, s.Node, keyNode, fmt.Sprintf("an intermediate step needs %d nodes; change the group in two stages", len(p.now.Nodes)))
	}
}

// join adds n if it is a new node.
func (p *stepPlanner) join(n Node) {
	if p.from.index(ServerStream, n.ID) < 0 {
		p.add(n)
	}
}

// add adds a node and then gives it its target role, group and priority.
func (p *stepPlanner) add(n Node) {
	if n.Weight != DefaultWeight {
		p.reject(ReasonNotOnline, n, keyWeight, "a node that joins has weight 1")
		return
	}
	if n.Role == RoleLogger {
		p.reject(ReasonNotOnline, n, keyRole, "a node joins as PASSIVE and can become FOLLOWER only")
		return
	}
	joined := n
	joined.Role = RolePassive
	joined.Group = 0
	joined.Priority = 0
	p.do(Step{Kind: StepAdd, Node: joined})
	p.alter(joined, n)
}

// change plans the changes to a node that keeps its address. It is called in two passes. The pass
// with gains=false handles only nodes that lose their vote, and the pass with gains=true handles
// all other nodes.
func (p *stepPlanner) change(n Node, gains bool) {
	i := p.from.index(ServerStream, n.ID)
	if i < 0 {
		return
	}
	old := p.from.Nodes[i].normal()
	if losing := old.Role != RolePassive && n.Role == RolePassive; losing == gains {
		return
	}
	if old.Weight != n.Weight {
		p.reject(ReasonNotOnline, n, keyWeight, fmt.Sprintf("the current weight is %d, and a weight cannot change", old.Weight))
	}
	if (old.Role == RoleLogger) != (n.Role == RoleLogger) {
		p.reject(ReasonNotOnline, n, keyRole, fmt.Sprintf("the current role is %s, and a role can change only between FOLLOWER and PASSIVE", old.Role))
		return
	}
	if old.Addr == n.Addr {
		p.alter(old, n)
	}
}

// alter adds one step for the differences between two states of a node.
func (p *stepPlanner) alter(old, n Node) {
	s := Step{Kind: StepChange, Node: n, Group: old.Group != n.Group, Priority: old.Priority != n.Priority}
	s.Role = (old.Role == RolePassive) != (n.Role == RolePassive)
	if s.Role && n.Role == RoleLeader {
		s.Node.Role = RoleFollower // LEADER is decided by election
	}
	if s.Role || s.Group || s.Priority {
		p.do(s)
	}
}

// move removes a node and adds it again at its new address.
func (p *stepPlanner) move(n Node) {
	i := p.from.index(ServerStream, n.ID)
	if i < 0 || p.from.Nodes[i].Addr == n.Addr {
		return
	}
	if n.Role == RoleLogger || n.Weight != DefaultWeight {
		p.reject(ReasonNotOnline, n, keyIP, "the node would have to leave and join again, as a follower of weight 1")
		return
	}
	p.do(Step{Kind: StepRemove, Node: p.from.Nodes[i].normal()})
	p.add(n)
}
