// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// checkPledges checks one decision against the fail-safe rules E1 to E3.
func checkPledges(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m, f := &d.Machine, c.Reign.FailSafe
	if err := checkWithoutLease(in, d, c); err != nil {
		return err
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		op, reign := put(a, "/state/reign")
		var next ha.Reign
		if reign {
			next = decode[ha.Reign](op)
		}
		changes := reign && f != nil && !sameList(f, next.FailSafe)
		switch {
		case a.Kind == ha.ActAcquire && (d.Election == nil || !d.Election.Forced) && !succeeds(c, ha.Successor{Member: in.Self.Name, Claim: in.Self.Claim}):
			return fmt.Errorf("E3: the member takes the leader lock but is not among the successors %v", f.Successors)
		case changes && !next.Promoted && !restoresList(in, a, &next):
			return fmt.Errorf("E3: a member that was not primary changes the list of successors: %v", a.Kind)
		case reign && (next.FailSafe == nil) != (next.Barrier == ""):
			return fmt.Errorf("E3: a manager of an older release could read this record: %+v", next)
		}
		if f == nil || in.Now >= m.Pledge.Until {
			continue
		}
		st, _ := put(a, "/members/"+string(in.Self.Name))
		switch {
		case a.Kind == ha.ActAcquire, a.Kind == ha.ActPromote, a.Kind == ha.ActStart && a.Mode == ha.StartPrimary,
			a.Kind == ha.ActPublish && voteIn(st).Final != 0:
			return fmt.Errorf("E2: action %v is issued although the member has pledged not to become primary until %v", a.Kind, m.Pledge.Until)
		}
	}
	return nil
}

// succeeds reports whether the term record allows a member to take the leader lock. In fail-safe
// mode, only the successors listed by the primary may take it, which excludes members that joined
// during a store outage.
func succeeds(c *ha.Cluster, s ha.Successor) bool {
	f := c.Reign.FailSafe
	return f == nil || slices.Contains(f.Successors, s)
}

func sameList(a, b *ha.FailSafe) bool {
	return a != nil && b != nil && a.For == b.For && slices.Equal(a.Successors, b.Successors)
}

// checkWithoutLease checks that a primary keeps running after its lease expires only if every
// possible successor has pledged not to take over. Each pledge must remain valid for at least
// LeaseMargin.
func checkWithoutLease(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m, r := &d.Machine, &c.Reign
	stays := d.From == ha.StatePrimary && d.To == ha.StatePrimary && d.Wake > in.Now+1 && !m.Quorum
	if leased := !m.Pledge.Unleased && m.Lease != 0 && in.Now < m.LeaseSent.Add(m.LeaseTTL-m.LeaseMargin); !stays || leased {
		return nil
	}
	if r.FailSafe == nil || r.Term != m.Term || r.Holder != in.Self.Name {
		return fmt.Errorf("R1: the member stays primary past its lease deadline, but the term record does not enable fail-safe mode for it: %+v", r)
	}
	for _, s := range r.FailSafe.Successors {
		//lint:ignore SA1019 the simulator checks the inside of a Machine
		holds := func(p ha.Pledge) bool {
			return p.Successor == s && in.Now < p.Asked.Add(min(p.For, time.Duration(r.FailSafe.For))-m.LeaseMargin)
		}
		if s.Member != in.Self.Name && !slices.ContainsFunc(m.Pledge.Got, holds) {
			return fmt.Errorf("E1: the primary keeps running without a lease or a fail-safe acknowledgement from %s", s.Member)
		}
	}
	return nil
}

// restoresList reports whether an action refills the store with a term and its list of successors as this
// member saved them. A primary wrote that list, and the store had lost it.
func restoresList(in *ha.Input, a *ha.Action, next *ha.Reign) bool {
	if _, refills := put(a, "/state/recovery"); !refills || a.Kind != ha.ActIdentify || in.Self.Saved == nil {
		return false
	}
	saved := &in.Self.Saved.Reign
	unchanged := sameList(saved.FailSafe, next.FailSafe) || (saved.FailSafe == nil && next.FailSafe == nil)
	return unchanged && saved.Instance == next.Instance
}
