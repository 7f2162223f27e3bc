// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/internal/outage"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Group is one member's view of its DCF group: the leader, the nodes and the log position.
type Group struct {
	Member ha.MemberID
	State  HAState // the server's state; State.Role is the database role after the election
	Paxos  Paxos
	Leader ha.MemberID // "" if unknown, or if its address is not in Config.Peers
}

// GroupMember is implemented by an engine whose database elects its primary itself. Find it with a
// type assertion. It works only if Config.DCF is set.
type GroupMember interface {
	// Group returns this member's view of its group.
	Group(ctx context.Context) (Group, error)
	// SetRunMode sets how this member elects a leader; see ha.GroupMember.
	SetRunMode(ctx context.Context, mode ha.RunMode, votes int) error
	// Promote asks the group to elect this member.
	Promote(ctx context.Context, spec ha.PromoteSpec) error
}

var (
	_ GroupMember     = (*Engine)(nil)
	_ ha.GroupMember  = (*Engine)(nil)
	_ ha.GroupChanger = (*Engine)(nil)
)

// Elected reports whether this member was elected leader and its server has become the primary and
// accepts writes. There is a short delay between the election and the role change.
func (g Group) Elected() bool {
	return g.State.Role == ha.RolePrimary && g.Paxos.Info != nil && g.Paxos.Info.Role == dcf.RoleLeader
}

// errNoDCF means that the member is not configured for DCF.
var errNoDCF = errors.New("the member is not in a DCF group")

// Group returns this member's view of its DCF group. Config.DCF must be set.
func (e *Engine) Group(ctx context.Context) (Group, error) {
	if !e.cfg.DCF {
		return Group{}, e.failed("group", errNoDCF)
	}
	g := Group{Member: e.cfg.Member}
	var err error
	if g.State, err = e.watch.State(ctx); err != nil {
		return Group{}, e.failed("group", err)
	}
	if g.Paxos, err = e.watch.Paxos(ctx); err != nil {
		return Group{}, e.failed("group", err)
	}
	if g.Paxos.Info == nil {
		return Group{}, e.failed("group", fmt.Errorf("%w: DCF is not running in the server", ErrFormat))
	}
	g.Leader = e.monitor.leader(*g.Paxos.Info)
	return g, nil
}

// leader returns the member that is the leader. Members use one address for clients and DCF. If
// several share an address, this member can only tell whether it is the leader itself.
func (mo *monitor) leader(info dcf.StreamInfo) ha.MemberID {
	if info.Leader == nil {
		return ""
	}
	if info.Leader.ID == info.LocalNodeID {
		return mo.cfg.Member
	}
	var found ha.MemberID
	for _, p := range mo.cfg.Peers {
		if p.Host == info.Leader.IP {
			if found != "" {
				return "" // several members run on one machine
			}
			found = p.Member
		}
	}
	return found
}

// SetRunMode sets how this member elects a leader. In minority mode, the given number of votes is
// enough. In normal mode, a majority is required and votes must be 0. It returns when the library
// has accepted the mode. The database has no safeguard: if two members are put in minority mode,
// both become primary. The caller must hold the cluster's leader lock and know that all other members are
// fenced. See [Tool.SetRunMode].
func (e *Engine) SetRunMode(ctx context.Context, mode ha.RunMode, votes int) error {
	if !e.cfg.DCF {
		return e.failed("set run mode", errNoDCF)
	}
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("set run mode", err)
	}
	defer leave()
	to := dcf.RunNormal
	if mode == ha.RunMinority {
		to = dcf.RunMinority
	}
	return e.failed("set run mode", e.native.SetRunMode(ctx, to, votes))
}

// ChangeGroup requests a change to one node of the group through this member's server. Call it on
// the leader to add or remove a node, and on the node itself to change its role. It returns when
// the request has been sent or, for a role change, when the group has responded.
func (e *Engine) ChangeGroup(ctx context.Context, change ha.GroupChange) error {
	if !e.cfg.DCF {
		return e.failed("change group", errNoDCF)
	}
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("change group", err)
	}
	defer leave()
	role := dcf.RoleUnknown
	for r, name := range groupRoles {
		if name == change.Role && r.IsConfigurable() {
			role = r
		}
	}
	switch change.Kind {
	case ha.NodeJoins:
		var at netip.AddrPort
		if at, err = netip.ParseAddrPort(change.Address); err == nil {
			err = e.native.AddMember(ctx, DCFMember{ID: change.Node, Addr: at.Addr(), Port: at.Port(), Role: role})
		}
	case ha.NodeLeaves:
		err = e.native.RemoveMember(ctx, change.Node)
	case ha.NodeRole:
		err = e.native.ChangeRole(ctx, role)
	default:
		err = fmt.Errorf("%v is not a valid group change", change.Kind)
	}
	return e.failed("change group", err)
}

// single is the error text for a DCF group with only one node. The library makes that node the
// leader without an election, but openGauss promotes a server only after an election.
const single = "its DCF group has only one node, which openGauss never makes primary: add a second node to " + dcf.ParamConfig

// observeLeader adds the DCF group's state to the observation of a primary.
func (mo *monitor) observeLeader(ctx context.Context, o *ha.Observation) error {
	p, err := mo.watch.Paxos(ctx)
	switch {
	case err != nil:
		return err
	case p.Info == nil: // started manually as a primary, so its writes hang
		o.ProblemCode = cause.DCFUnusable
		o.Problem = "DCF is not running in the server"
		o.Writable = false
		return nil
	}
	o.Group = mo.managed.group(p.Info)
	o.Writable = o.Group.Role == ha.GroupLeader
	o.RecoveryTime = outage.Election(p.Info.ElectionTimeout)
	if !o.Writable {
		return nil
	}
	return mo.managed.assumed.observeGroup(ctx, mo.watch, p.Commit)
}

// leavesGroup reports whether a leader that the engine is stopping has written its last checkpoint. It then stops DCF,
// and exits only 5 s later (xlog.cpp: ShutdownXLOG), which exceeds the followers' election timeout.
func (mo *monitor) leavesGroup(ctx context.Context, pid int) bool {
	if _, stopping := mo.seen.phase(pid); !mo.cfg.DCF || pid == 0 || !stopping {
		return false
	}
	d, err := mo.control.read(ctx)
	return err == nil && d.State == ControlShutDown
}

// groupRoles maps DCF roles to those of package ha.
var groupRoles = map[dcf.Role]ha.GroupRole{ // read-only
	dcf.RoleLeader: ha.GroupLeader, dcf.RoleFollower: ha.GroupFollower, dcf.RoleLogger: ha.GroupLogger, dcf.RolePassive: ha.GroupPassive,
	dcf.RolePreCandidate: ha.GroupCandidate, dcf.RoleCandidate: ha.GroupCandidate,
}

// group converts the server's report on the group. The report has no weights, so they come from
// dcf_config in Config.Parameters. A node that is not listed there has weight 1, like one that was
// added later.
func (mc *managedConfig) group(info *dcf.StreamInfo) *ha.Group {
	// The library always reports that a passive node is not part of a majority.
	g := &ha.Group{
		Node: info.LocalNodeID, Role: groupRoles[info.Role], Term: ha.Term(info.Term), Index: info.Last, Applied: info.Applied,
		Majority: info.Leader != nil && (info.InMajority || info.Role == dcf.RolePassive),
	}
	if info.RunMode == dcf.RunMinority {
		g.Mode = ha.RunMinority
	}
	if info.Leader != nil {
		g.Leader = info.Leader.ID
	}
	listed, err := dcf.Parse(mc.parameters()[dcf.ParamConfig])
	if err != nil {
		listed = dcf.Config{}
	}
	var now dcf.Config
	for _, n := range info.Nodes {
		node := dcf.Node{Stream: dcf.ServerStream, ID: n.ID, Role: n.Role, Weight: dcf.DefaultWeight}
		if was, ok := listed.Node(n.ID); ok && was.Weight > 0 {
			node.Weight = was.Weight
		}
		now.Nodes = append(now.Nodes, node)
		out := ha.GroupNode{Node: n.ID, Role: groupRoles[n.Role]}
		if n.Role.IsVoter() {
			out.Weight = node.Votes()
		}
		if n.Match != nil {
			out.Index = *n.Match
		}
		g.Nodes = append(g.Nodes, out)
	}
	slices.SortFunc(g.Nodes, func(a, b ha.GroupNode) int { return cmp.Compare(a.Node, b.Node) })
	if votes, err := now.Votes(dcf.ServerStream).MinorityVotes(g.Node); err == nil {
		g.Alone = votes
	}
	return g
}

// configuredGroup returns the DCF group as configured, for a member that has no data yet. After the
// first start, the membership that DCF has stored is used instead.
func (mc *managedConfig) configuredGroup() (*ha.Group, error) {
	listed, err := dcf.Parse(mc.parameters()[dcf.ParamConfig])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dcf.ParamConfig, err)
	}
	id, err := strconv.Atoi(mc.parameters()[dcf.ParamNodeID])
	me, ok := listed.Node(id)
	if err != nil || !ok {
		return nil, fmt.Errorf("%s %q: want the node_id of one of the nodes in %s", dcf.ParamNodeID, mc.parameters()[dcf.ParamNodeID], dcf.ParamConfig)
	}
	if len(listed.Nodes) == 1 {
		return nil, errors.New(single)
	}
	g := &ha.Group{Node: id, Role: groupRoles[me.Role]}
	if me.Role.IsElectable() {
		g.Role = ha.GroupFollower // LEADER in dcf_config only names the preferred leader
	}
	for _, n := range listed.Nodes {
		out := ha.GroupNode{Node: n.ID, Role: groupRoles[n.Role]}
		if n.Role.IsVoter() {
			out.Weight = n.Votes()
		}
		g.Nodes = append(g.Nodes, out)
	}
	slices.SortFunc(g.Nodes, func(a, b ha.GroupNode) int { return cmp.Compare(a.Node, b.Node) })
	if votes, err := listed.Votes(dcf.ServerStream).MinorityVotes(id); err == nil {
		g.Alone = votes
	}
	return g, nil
}

// observeFollower adds the DCF group's state to the observation of a member that is not the leader.
func (mo *monitor) observeFollower(ctx context.Context, o *ha.Observation) error {
	p, err := mo.watch.Paxos(ctx)
	if err != nil {
		return err
	}
	o.LSN, o.Applied = max(o.LSN, p.LocalFlush), max(o.Applied, p.LocalReplay)
	if p.Info == nil {
		o.ProblemCode, o.Problem = cause.DCFUnusable, "DCF is not running in the server"
		return nil
	}
	o.Group = mo.managed.group(p.Info)
	if len(p.Info.Nodes) == 1 && p.Info.Role == dcf.RoleLeader {
		o.ProblemCode, o.Problem = cause.DCFUnusable, single
		return nil
	}
	o.Upstream = mo.leader(*p.Info)
	o.Streaming = o.Group.Majority
	for _, peer := range mo.cfg.Peers {
		if peer.Member == o.Upstream {
			o.Address = peer.address()
		}
	}
	return nil
}
