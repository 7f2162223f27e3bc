// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/capacity"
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
// rejected. Setting force overrides this check and accepts the risk of losing the primary before
// the copy has finished.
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
	n := 0
	s := syncMembers{c: c, me: c.Grant.Holder}
	for i := range c.Members {
		if m := &c.Members[i]; m.Name != name && s.has(m) && m.Status.Streaming {
			n++
		}
	}
	return n >= c.Settings.Durability.K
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

// planMember plans a request to one member.
func (p *Plan) planMember(c *Cluster) {
	o := &p.Order
	m := c.Member(o.Member)
	p.Target = o.Member
	primary := o.Member != "" && c.Grant.Holder == o.Member
	switch {
	case m == nil || !m.Known:
		p.refuseMissing()
	case !m.Alive():
		p.Refused = refusal(o.Member, ReasonDead) + "; start it, because it executes the request"
	case m.Status.State == StateFenced && foreignRefusal(c, m, o) != "":
		p.Refused = foreignRefusal(c, m, o)
	case m.given():
		p.refuse("a %s of %s requested by %s is already in progress", m.Order.Kind, o.Member, m.Order.By)
	case o.Limit < 0 || o.Limit > MaxLimit:
		p.refuse("limit %v: want 0 to %v", o.Limit, MaxLimit)
	case o.Kind == OrderReinit:
		p.planReinit(c, primary)
	default:
		p.planRestart(c, m, primary)
	}
}

func (p *Plan) planReinit(c *Cluster, primary bool) {
	o, holder := &p.Order, c.Grant.Holder
	if c.Settings.Arbitration.sharesData() {
		p.Refused = "all members share one copy of the data, on the shared storage: there is nothing to copy"
		return
	}
	switch spare := spared(c, o.Member); {
	case primary:
		p.Refused = refusal(o.Member, ReasonIsPrimary) + ", and the others copy its data; switch over first"
		return
	case c.GrantRev == 0 || !c.Reign.Promoted:
		p.Refused = "there is no primary to copy from"
		return
	case !spare && !o.Force:
		p.Refused = fmt.Sprintf("%s has the only copy besides %s's that the synchronous set relies on: fewer than %d other standbys are streaming; use force to replace its data anyway",
			o.Member, holder, c.Settings.Durability.K)
		return
	case !spare:
		p.Risk = fmt.Sprintf("if %s is lost before the copy finishes, acknowledged writes are lost; until then writes may be blocked. "+
			"If gausskit verify has reported an undecided difference, compare the rows first, because the copy that is deleted may be the right one", holder)
	case counted(c.Rules, o.Member):
		p.step("%s removes %s from the synchronous set; other standbys confirm all the WAL that it has", holder, o.Member)
	}
	if p.planReinitWithoutVolume(c.Member(o.Member)); p.Refused != "" {
		return
	}
	if c.Member(o.Member).Status.State == StateFenced {
		p.step("%s moves the contents of its data directory to its run directory, and deletes nothing", o.Member)
	} else {
		p.step("%s stops its server and deletes its data", o.Member)
	}
	p.step("%s copies the data of %s and follows it", o.Member, holder)
}

func (p *Plan) planRestart(c *Cluster, m *Member, primary bool) {
	o, set := &p.Order, c.Settings.WithDefaults()
	lead, standbys := c.capacities()
	before := capacity.BeforeRestart(capacityOf(m.Name, &m.Status), lead, standbys)
	switch {
	case primary && c.Settings.Arbitration.databaseElects():
		p.Refused = refusal(o.Member, ReasonIsPrimary) + "; switch over first"
	case primary && !o.Primary:
		p.Refused = refusal(o.Member, ReasonIsPrimary) + "; its server is restarted only if the request allows that (Primary)"
	case m.Status.State != StateStandby && m.Status.State != StatePrimary:
		p.refuse("%s cannot be restarted in state %s", o.Member, m.Status.State)
	case before != "" && (primary || !o.Force):
		p.Refused = string(o.Member) + ": " + before
	case !m.Status.PendingRestart && !o.Force && (primary || !m.Status.Configured.known()):
		p.Refused = string(o.Member) + ": no changed setting requires a restart"
	case primary:
		p.Risk = fmt.Sprintf("writes stop until the server is up again; if it is not up %v after its stop, another member takes over", max(set.RestartLimit, DefaultRestartLimit))
	case counted(c.Rules, o.Member) && !confirmed(c, o.Member):
		p.Risk = "writes are blocked while the server is down, because too few other standbys can confirm them"
	}
	if p.Refused == "" {
		if primary {
			p.Steps = []string{fmt.Sprintf("%s writes a checkpoint while writes continue", o.Member)}
		}
		p.step("%s shuts its server down and waits for its last checkpoint, for at most %v from now", o.Member, cmp.Or(o.Limit, DefaultRestartOrder))
		p.step("%s restarts it in the same role", o.Member)
	}
}

// memberOp returns the condition and the write that submit a request to a member.
func (p *Plan) memberOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	o := &p.Order
	q := MemberOrder{
		ID: by.ID, Kind: o.Kind, Force: o.Force, Primary: o.Primary, Limit: o.Limit, By: by.Actor, Why: o.Reason, Wall: by.Wall,
	}
	cond := dcs.Cond{Key: k.order(o.Member)}
	if m := c.Member(o.Member); m != nil {
		q.Instance, cond.Modified = m.Session.Instance, m.OrderRev
	}
	return cond, dcs.Op{Key: cond.Key, Value: encode(q)}
}
