// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// checkRegroup checks a change to the DCF group. The change must be saved in the store before it is
// sent to the database, must be sent by the responsible member, and must preserve the majority.
func checkRegroup(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	r := &c.Regroup
	o := &in.View.Obs
	me := in.Self.Name
	switch {
	case r.ID == "" || !r.Asked || a.Change != r.Change:
		return fmt.Errorf("G7: the group is asked to apply the change %+v, but the recorded change is %+v", a.Change, r)
	case c.MinorityRev != 0 && c.Minority.Step != ha.MinorityDone:
		return fmt.Errorf("G7: the group is changed while %s runs in minority mode", c.Minority.Survivor)
	case !observationIsCurrent(in, d) || o.Group == nil || !o.Group.Majority:
		return fmt.Errorf("G7: %s changes the group without being in contact with a majority", me)
	case a.Change.Kind == ha.NodeRole && (r.Change.Member != me || o.Group.Role == ha.GroupLeader):
		return fmt.Errorf("G7: %s changes the role of %s", me, r.Change.Member)
	case a.Change.Kind != ha.NodeRole && o.Group.Role != ha.GroupLeader:
		return fmt.Errorf("G7: %s changes the group but is not its leader", me)
	}
	if m := c.Member(r.Change.Member); a.Change.Kind == ha.NodeLeaves && m != nil && m.Alive() && m.Status.Running {
		return fmt.Errorf("G7: %s leaves the group while its server is running", m.Name)
	}
	return nil
}

// checkNodes checks a request to change the group's membership. The request may start only if the
// running voters would still form a majority, and may advance only if its record is unchanged since
// it was read.
func checkNodes(a *ha.Action, c *ha.Cluster) error {
	if rev, ok := cond(a, "/state/group"); !ok || rev != c.RegroupRev {
		return fmt.Errorf("G7: the update does not check that the record is unchanged since it was read")
	}
	op, ok := put(a, "/state/group")
	next := decode[ha.Regroup](op)
	begins, again := !c.Regroup.Agreed && next.Agreed, c.Regroup.Again && !next.Again
	if !ok || next.ID == "" || (!begins && !again) {
		return nil
	}
	asked := next.ID
	if again {
		asked += " again"
	}
	lead := c.Member(c.Grant.Holder)
	if lead == nil {
		return fmt.Errorf("G7: a change is requested while the group has no leader")
	}
	total, live := lead.Status.Group.Total, 0
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		if m.Name != next.Change.Member && m.Alive() && m.Status.Running && st.Saw == asked && st.Majority && st.Leader == lead.Status.Group.Node {
			live += st.Weight
		}
	}
	switch m := c.Member(next.Change.Member); {
	case next.Change.Role == ha.GroupLogger && next.Change.Kind == ha.NodeJoins:
		total++
	case next.Change.Role == ha.GroupFollower && next.Change.Kind == ha.NodeRole:
		total, live = total+1, live+1
	case next.Change.Kind == ha.NodeRole && m != nil:
		total -= m.Status.Group.Weight
	}
	if 2*live <= total {
		return fmt.Errorf("G7: the members still connected to the leader would have only %d of %d votes", live, total)
	}
	return nil
}

// checkReplaced checks the preconditions for overwriting a member's intact data with a copy. The
// member's server must have stopped. After that, other members with a majority of the votes must
// have confirmed that they follow the leader.
func checkReplaced(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	o, me := &in.View.Obs, c.Member(in.Self.Name)
	forced := me != nil && me.OrderRev != 0 && me.Order.Kind == ha.OrderReinit && me.Order.Force
	if a.Kind != ha.ActRejoin || !a.Copy || o.Data != ha.DataPresent || o.Unserved ||
		(c.MinorityRev != 0 && (c.Minority.Step < ha.MinorityDone || c.Minority.Turn == in.Self.Name)) || forced || me == nil {
		return nil
	}
	mark := me.Status.Group.Held
	if o.Running || !strings.HasPrefix(mark, "copy of ") {
		return fmt.Errorf("G8: the data of %s is replaced, but its server is not known to be stopped", me.Name)
	}
	lead, sum := c.Member(a.Upstream.Member), 0
	if lead == nil || lead.Status.Group.Saw != mark || !lead.Status.Writable {
		return fmt.Errorf("G8: the data of %s is replaced by that of %s, which has not confirmed that this is safe", me.Name, a.Upstream.Member)
	}
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		changes := c.Regroup.ID != "" && c.Regroup.Change.Member == m.Name // a member that is being reconfigured may have no vote
		if m.Name != me.Name && !changes && m.Status.Running && st.Saw == mark && st.Term == lead.Status.Group.Term && st.Leader == lead.Status.Group.Node {
			sum += st.Weight
		}
	}
	if 2*sum <= lead.Status.Group.Total {
		return fmt.Errorf("G8: the data of %s is replaced, but the other members that follow the leader have only %d of %d votes",
			me.Name, sum, lead.Status.Group.Total)
	}
	return nil
}

// checkOutside checks that a server runs only if its node is in the group.
func checkOutside(in *ha.Input, c *ha.Cluster) error {
	if me := in.Self.Name; slices.Contains(c.Regroup.Outside, me) {
		return fmt.Errorf("G7: the server of %s is started although its node is not in the group", me)
	}
	return nil
}
