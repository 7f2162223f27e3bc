// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// checkSource checks a decision that is made in a standby cluster, or a decision that starts or
// stops following another cluster.
func checkSource(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	for i := range d.Actions {
		a := &d.Actions[i]
		if a.Upstream.TakeOver && c.FollowingRev == 0 && (c.PartnerRev == 0 || !c.Reign.Promoted) {
			return fmt.Errorf("F9: %s may take over a standby cluster's server, but its future role is not recorded (%v)", in.Self.Name, a.Kind)
		}
		if a.Upstream.TakeOver && !in.Self.CanTake {
			return fmt.Errorf("F9: the engine of %s is asked to take over a server but does not support that (%v)", in.Self.Name, a.Kind)
		}
		if in.View.Obs.Untaken && (a.Kind == ha.ActPromote || (a.Kind == ha.ActStart && a.Mode == ha.StartPrimary)) {
			return fmt.Errorf("F9: the server of %s is made primary although another tool manages it", in.Self.Name)
		}
		if err := checkFollowing(in, d, a, c); err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
		if a.Upstream.As != "" && (c.FollowingRev == 0 || d.To != ha.StateMainStandby) {
			return fmt.Errorf("F4: %s attaches to another cluster while in state %v (%v)", in.Self.Name, d.To, a.Kind)
		}
	}
	if c.FollowingRev == 0 || in.View.Cluster.Settings.Arbitration != ha.ArbitrationGrant || in.Self.Shadow {
		return nil
	}
	if d.From != d.To && (d.To == ha.StatePromoting || d.To == ha.StatePrimary) {
		return fmt.Errorf("F1: %s is in state %v, which is not allowed in a standby cluster", in.Self.Name, d.To)
	}
	if o := &in.View.Obs; observationIsCurrent(in, d) && o.Writable &&
		(d.To == ha.StateStandby || d.To == ha.StateElecting || d.To == ha.StateMainStandby || d.To == ha.StateRebuilding) &&
		(c.Identity.SystemID == "" || o.SystemID == c.Identity.SystemID) {
		return fmt.Errorf("F1: the server of %s accepts writes in a standby cluster and is not stopped", in.Self.Name)
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		switch {
		case a.Kind == ha.ActPromote, a.Kind == ha.ActStart && a.Mode == ha.StartPrimary, a.Kind == ha.ActInit, a.Kind == ha.ActSetSync:
			return fmt.Errorf("F1: action %v is not allowed in a standby cluster", a.Kind)
		case a.Kind == ha.ActRejoin && in.View.Obs.Data == ha.DataPresent && !in.View.Obs.Unserved && !rejoinsFromSource(d, a, c):
			return fmt.Errorf("F5: a member with complete data is rejoined while the source has no primary")
		}
	}
	return nil
}

// ownEnd returns the end of the WAL that the cluster wrote itself, or 0 if that WAL has since been
// replaced by a later primary's WAL.
func ownEnd(o *ha.Observation, c *ha.Cluster) ha.LSN {
	if f := &c.Following; f.Timeline == 0 || o.Timeline <= f.Timeline {
		return f.End
	}
	return 0
}

// rejoinsFromSource reports whether a rejoin gets its WAL from the source's primary, directly or through the
// main standby.
func rejoinsFromSource(d *ha.Decision, a *ha.Action, c *ha.Cluster) bool {
	if a.Upstream.As != "" {
		return d.Machine.Source.Best.Writable && d.Machine.Source.Best.Address == a.Upstream.Address
	}
	m := c.Member(a.Upstream.Member)
	return m != nil && m.Name == c.Grant.Holder && m.Status.Source.Writable
}

// checkFollowing checks the two transactions that turn this cluster into a standby cluster and back
// into a primary cluster.
func checkFollowing(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	i := slices.IndexFunc(a.Txn.Then, func(op dcs.Op) bool { return strings.HasSuffix(op.Key, "/state/following") })
	if i < 0 {
		return nil
	}
	q, o := &c.Request, &in.View.Obs
	if rev, ok := cond(a, "/state/following"); !ok || rev != c.FollowingRev {
		return fmt.Errorf("F2: the transaction does not check that the record is unchanged since it was read")
	}
	if a.Kind == ha.ActIdentify && c.Identity.SystemID == "" {
		return nil // a new cluster
	}
	if f := decode[ha.Following](a.Txn.Then[i]); !a.Txn.Then[i].Delete && f.Rival.Address != "" {
		return checkStandsDown(in, d, a, f, c)
	}
	if rev, ok := cond(a, "/state/request"); !ok || rev != c.RequestRev || rev == 0 {
		return fmt.Errorf("F2: the cluster's role changes without an operator's request")
	}
	if c.Settings.Arbitration == ha.ArbitrationStorage {
		if err := checkAllHalted(in, a, c); err != nil || a.Txn.Then[i].Delete {
			return err
		}
	}
	if !a.Txn.Then[i].Delete {
		if q.Kind != ha.RequestFollow || !observationIsCurrent(in, d) || o.Running || !o.Clean || decode[ha.Following](a.Txn.Then[i]).End != o.LSN {
			return fmt.Errorf("F2: the cluster starts following another cluster before the end of its own WAL is known: %+v", o)
		}
		return nil
	}
	op, ok := put(a, "/state/grant")
	switch next := decode[ha.Grant](op); {
	case q.Kind != ha.RequestPromote:
		return fmt.Errorf("F2: the cluster is promoted by a member in state %v", q.Kind)
	case !ok || next.Holder != in.Self.Name || c.Grant.Holder != in.Self.Name:
		return fmt.Errorf("F2: the cluster is promoted, but no member takes the leader lock")
	case q.Force:
	case !observationIsCurrent(in, d) || o.LSN < max(q.UpTo, ownEnd(o, c)):
		return fmt.Errorf("F3: the cluster is promoted at %s, but the required WAL ends at %s", o.LSN, max(q.UpTo, ownEnd(o, c)))
	case d.Machine.Source.Best.Writable:
		return fmt.Errorf("F2: the cluster is promoted while %s accepts writes", d.Machine.Source.Best.Address)
	}
	return nil
}
