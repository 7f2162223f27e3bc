// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// checkCascade checks a decision against the rules for cascade standbys. It uses only the members'
// tags and the records in the store.
func checkCascade(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	for i := range d.Actions {
		a := &d.Actions[i]
		var err error
		switch a.Kind {
		case ha.ActSetSync, ha.ActPromote:
			err = checkConfirmers(a, c)
		case ha.ActFollow, ha.ActStart:
			err = checkParent(in, d, a, c)
		case ha.ActPublish:
			err = checkCascadeVote(in, a, c)
		case ha.ActAcquire:
			if t := &in.Self.Tags; t.Cascade && !t.Promotable && d.Election != nil && !orders(c, in.Self.Name) && !led(c, in.Self.Name) {
				err = fmt.Errorf("C4: a cascade standby takes the leader lock although it is not promotable")
			}
		}
		if err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
	}
	return nil
}

// checkConfirmers checks that no cascade standby is in a synchronous set that takes effect.
func checkConfirmers(a *ha.Action, c *ha.Cluster) error {
	for _, name := range a.Sync.Members {
		if m := c.Member(name); m != nil && m.Status.Tags.Cascade {
			return fmt.Errorf("C1: %s is a cascade standby but is in the synchronous set %v", name, a.Sync)
		}
	}
	return nil
}

// checkParent checks a member's choice of upstream. A cascade standby may follow only the primary
// or a member without the cascade tag, and may choose an upstream only after its own tag is saved
// in the store. All other members must follow the holder of the leader lock.
func checkParent(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	up := c.Member(a.Upstream.Member)
	if up == nil || (a.Kind == ha.ActStart && a.Mode == ha.StartPrimary) {
		return nil
	}
	holder := c.Grant.Holder
	if c.GrantRev == 0 {
		holder = c.Reign.Holder
	}
	switch {
	case up.Name == holder:
	case !in.Self.Tags.Cascade:
		return fmt.Errorf("C2: the member follows %s, which is not the primary %s", up.Name, holder)
	case up.Name == in.Self.Name || up.Status.Tags.Cascade:
		return fmt.Errorf("C2: the member follows %s, which is a cascade standby itself", up.Name)
	case feeds(c, holder, in.Self.Name, up):
		return fmt.Errorf("C2: the member follows %s, whose server streams from this member", up.Name)
	case d.Machine.PublishedRev == 0 || c.Revision < d.Machine.PublishedRev:
		return fmt.Errorf("C2: the member chooses a parent before its cascade tag is published")
	}
	return nil
}

// feeds reports whether WAL flows from one member to another, directly or indirectly, according to
// the members' statuses. The holder of the leader lock is treated as having no upstream.
func feeds(c *ha.Cluster, holder, from ha.MemberID, to *ha.Member) bool {
	for range c.Members {
		if to == nil || to.Name == holder || to.Name == from {
			return to != nil && to.Name == from
		}
		to = c.Member(to.Status.Upstream)
	}
	return false
}

// checkCascadeVote checks that a non-promotable cascade standby does not vote in an election,
// unless a recorded synchronous replication rule still includes it.
func checkCascadeVote(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	name, t := in.Self.Name, &in.Self.Tags
	if !hasNoVote(in, c) || t.Promotable || orders(c, name) {
		return nil
	}
	op, _ := put(a, "/members/"+string(name))
	if st := voteIn(op); st.Final != 0 || st.Suspect != 0 {
		return fmt.Errorf("C3: a cascade standby reports the primary of term %v as failed, or votes in term %v", st.Suspect, st.Final)
	}
	return nil
}

// hasNoVote reports whether the member is a cascade standby that no synchronous replication rule
// relies on, and so has no vote.
func hasNoVote(in *ha.Input, c *ha.Cluster) bool {
	name := in.Self.Name
	return in.Self.Tags.Cascade && !ruled(c, name) && !slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool {
		return r.K > 0 && slices.Contains(r.Members, name)
	})
}

// ruled reports whether a member was the last primary, or is named as the primary in a stored
// synchronous replication rule. A forced failover can make that true even for a non-promotable
// member.
func ruled(c *ha.Cluster, name ha.MemberID) bool {
	notReplaced := c.Reign.Holder == name || (c.GrantRev == 0 && led(c, name))
	return notReplaced || slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return r.Primary == name })
}

// led reports whether the records show a member as the last primary: the holder of the latest term,
// or its predecessor if no promotion is recorded.
func led(c *ha.Cluster, name ha.MemberID) bool {
	r := &c.Reign
	return r.Holder == name || (!r.Promoted && cmp.Or(r.Predecessor, r.Former) == name)
}

// orders reports whether the member is the target of a forced failover request.
func orders(c *ha.Cluster, name ha.MemberID) bool {
	return c.RequestRev != 0 && c.Request.Kind == ha.RequestFailover && c.Request.Force && c.Request.To == name
}
