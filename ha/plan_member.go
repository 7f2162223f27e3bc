// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// MemberOrder is a stored operator request for one member. That member's manager executes the
// request and records the result. Each member can have one such request pending, independently of
// the cluster-wide [Request]. A switchover or failover takes precedence.
type MemberOrder struct {
	ID       string    `json:"id"`
	Kind     OrderKind `json:"kind"`     // OrderReinit or OrderRestart
	Instance string    `json:"instance"` // identifies the manager process that the request is addressed to
	// Force lets a reinit proceed even if the member is the last standby that holds the data
	// required by the synchronous replication rules. It also lets a restart proceed even if the
	// member has no pending restart.
	Force bool `json:"force,omitempty"`
	// Primary allows restarting the primary's server in place.
	Primary bool `json:"primary,omitempty"`
	// Postpone refuses the request instead of ending a long transaction on the primary.
	Postpone bool `json:"postpone,omitempty"`
	// Limit is the timeout, measured from when the manager sees the request. 0 selects
	// DefaultRestartOrder or DefaultReinitOrder.
	Limit time.Duration `json:"limit,omitempty"`
	By    string        `json:"by"`
	Why   string        `json:"why,omitempty"`
	Wall  int64         `json:"wall"` // Unix nanoseconds by the requester's clock
}

// Default timeouts of requests to members.
const (
	DefaultRestartOrder = 5 * time.Minute
	DefaultReinitOrder  = 24 * time.Hour
)

func (q *MemberOrder) limit() time.Duration {
	if q.Kind == OrderRestart {
		return cmp.Or(q.Limit, DefaultRestartOrder)
	}
	return cmp.Or(q.Limit, DefaultReinitOrder)
}

// given reports whether a request is pending for the current run of the member's manager.
func (m *Member) given() bool {
	return m.OrderRev != 0 && m.Alive() && m.Order.Instance == m.Session.Instance
}

// Reinit discards a standby's data, copies it again from the primary, and returns when the standby
// streams. The member is first removed from the synchronous set, so that other members have all
// writes that it has confirmed. If too few synchronous standbys would remain, the request is
// rejected, unless the primary is degraded and the member cannot stream without a copy. Setting force
// overrides this check and accepts the risk of losing the primary before the copy has finished.
//
// Data that does not belong to the cluster is replaced only with force, and is moved aside instead
// of being deleted (see [DataMover]).
func (a *Admin) Reinit(ctx context.Context, member MemberID, force bool) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderReinit, Member: member, Force: force})
}

// Restart restarts a member's server and returns when it is up. By default, it restarts only a
// standby that has a pending restart ([MemberStatus].PendingRestart). Pass always=true to restart
// even if none is pending, and primary=true to allow restarting the primary. The primary is
// restarted in place: writes are blocked meanwhile, and another member takes over if the restart
// takes longer than Settings.RestartLimit. A restart that would leave a standby with lower limits
// than its primary is rejected; see [ClusterStatus.RestartOrder].
func (a *Admin) Restart(ctx context.Context, member MemberID, always, primary bool) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderRestart, Member: member, Force: always, Primary: primary})
}

// confirmed reports whether enough standbys confirm writes without the given member.
func confirmed(c *Cluster, name MemberID) bool {
	return len(without(c.confirmers(c.Grant.Holder), name)) >= c.Settings.Durability.K
}

// expendable reports whether the rules allow a member's data to be discarded now. A primary that commits alone keeps its
// earlier rules until a standby streams again, and a member that cannot stream without a copy would wait for that forever.
func expendable(c *Cluster, name MemberID) bool {
	m := c.Member(name)
	needsCopy := m != nil && (m.Status.holdsRejoin() || m.Status.Data == DataNone || m.Status.Data == DataBroken)
	return vouched(c, name) || (needsCopy && c.commitsAlone())
}

// vouched reports whether the synchronous replication rules guarantee that other members have every
// confirmed write. This requires that no rule includes the given member, and that all members in
// the rules still have their data. A member that is being copied has lost its data, and may have
// been one of the K standbys that confirmed a write.
func vouched(c *Cluster, name MemberID) bool {
	gone := func(m MemberID) bool { return m == name || !c.Member(m).keeps(&c.Reign) }
	return !slices.ContainsFunc(c.Rules, func(r SyncRule) bool {
		return r.K > 0 && (gone(r.Primary) || slices.ContainsFunc(r.Members, gone))
	})
}

// keeps reports whether a member is running and is expected to keep its data, because it is
// streaming or has already followed the latest primary.
func (m *Member) keeps(r *Reign) bool {
	if m == nil || m.Name == r.Holder {
		return m != nil
	}
	s := &m.Status
	keepsData := s.Data == DataPresent && !s.Reinit && s.State != StateRebuilding && s.State != StateFenced
	follows := s.Streaming || s.Timeline >= r.Timeline
	return m.Alive() && m.Known && keepsData && follows
}

// counted reports whether any synchronous replication rule relies on the named member.
func counted(rules []SyncRule, name MemberID) bool {
	return slices.ContainsFunc(rules, func(r SyncRule) bool { return r.K > 0 && slices.Contains(r.Members, name) })
}

// memberOp returns the condition and the write that submit a request to a member.
func (p *Plan) memberOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	o := &p.Order
	q := MemberOrder{
		ID: by.ID, Kind: o.Kind, Force: o.Force, Primary: o.Primary, Postpone: o.Postpone, Limit: o.Limit, By: by.Actor, Why: o.Reason, Wall: by.Wall,
	}
	cond := dcs.Cond{Key: k.order(o.Member)}
	if m := c.Member(o.Member); m != nil {
		q.Instance, cond.Modified = m.Session.Instance, m.OrderRev
	}
	return cond, dcs.Op{Key: cond.Key, Value: encode(q)}
}
