// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"
	"time"
)

// PauseUntil stops all automatic changes of roles until Resume or the time,
// whichever comes first. At that time any manager ends the pause, by its own wall
// clock; one that is wrong ends it early or late.
func (a *Admin) PauseUntil(ctx context.Context, reason string, until time.Time) error {
	_, err := a.do(ctx, Order{Kind: OrderPause, Reason: reason, Until: until})
	return err
}

// ScheduleSwitchover lets the primary carry out a switchover at a time, not
// before it and at most [ScheduleGrace] late, and returns as soon as that is on
// record; wait for what comes of it with [Admin.AwaitAnswer]. A cluster has at
// most one scheduled switchover. It is judged when its time has come, and
// refused with its reasons when it cannot be lossless then, or when the cluster
// is paused. One with a target survives a change of primary; one without is
// void when another member has become primary. Other orders do not wait for it.
func (a *Admin) ScheduleSwitchover(ctx context.Context, to MemberID, at time.Time) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderSwitchover, To: to, At: at})
}

// Cancel cancels the scheduled switchover. One whose time has come cannot be
// cancelled.
func (a *Admin) Cancel(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderCancel})
	return err
}

// AwaitAnswer waits until the request of an ID has its answer, or ctx ends. The
// store keeps the answers of the newest 32 (keptAnswers).
func (a *Admin) AwaitAnswer(ctx context.Context, id string) (Answer, error) {
	return a.await(ctx, Plan{Order: Order{Kind: OrderSwitchover}}, id)
}

// Approve approves the automatic failover that waits for it (see Settings.Approve). It
// counts for the next term only. [Admin.Plan] of an
// OrderApprove shows the election first.
func (a *Admin) Approve(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderApprove})
	return err
}

// BeginDowntime says that somebody works on a member, until EndDowntime or the
// time; the zero time is never. Meanwhile it is not promoted, its server is not
// started or rejoined by its manager, it does not count for the synchronous set,
// and its problems are no alarms. The owner is this admin's actor.
func (a *Admin) BeginDowntime(ctx context.Context, m MemberID, reason string, until time.Time) error {
	_, err := a.do(ctx, Order{Kind: OrderDowntime, Member: m, Reason: reason, Until: until})
	return err
}

// EndDowntime puts a member into service again.
func (a *Admin) EndDowntime(ctx context.Context, m MemberID) error {
	_, err := a.do(ctx, Order{Kind: OrderEndDowntime, Member: m})
	return err
}

// Remove forgets a member that never returns. It is refused while the member's manager
// is running. It is also refused, unless force is set, while the
// synchronous rules count on the member, or when it was the last primary and
// nobody has taken over; [Admin.Plan] of an OrderRemove names the risk.
func (a *Admin) Remove(ctx context.Context, m MemberID, force bool) error {
	_, err := a.do(ctx, Order{Kind: OrderRemove, Member: m, Force: force})
	return err
}

// RunModeSpec says who is to decide in a DCF group: its majority, or one survivor.
type RunModeSpec struct {
	Mode RunMode
	// Survivor is, for RunMinority, the member that is to decide alone; empty for
	// the one with the most WAL of those that live.
	Survivor MemberID
	// Stopped names members without a living manager of which you know that their
	// servers do not run: nobody else can see that. If one runs all the same and
	// clients reach it, two servers acknowledge writes. A node of the group that
	// is no member is named by any name of your own.
	Stopped []MemberID
	// Force lets a survivor have less WAL than another member that lives, be in
	// downtime or tagged never to be promoted, or take the place of another that
	// decides alone; what only the others have is lost.
	Force  bool
	Reason string
}

// SetRunMode is the way out of a lost majority, and back, in a cluster with
// [ArbitrationDCF].
//
// With RunMinority one survivor is recorded as the only one that may decide
// alone; all other managers stop their servers and say so; when all are known to
// be stopped the survivor is set to minority mode. It returns when the survivor
// accepts writes. From then on the managers go on by themselves: the others are
// copied from the survivor one at a time, and as soon as a majority has all WAL
// the survivor is set to normal mode. A pause keeps it where it is. Each step is
// on record, so managers that are started anew go on.
//
// RunNormal cancels such an order as long as the survivor's server was told nothing;
// after that it waits until the majority decides again.
//
// The plan of the same order (an [Order] with OrderRunMode) shows all that
// before, with the verdict on what is lost. Errors: a [*RefusedError] with all
// that is in the way as Obstacles, the member that decides alone already among
// them (ObstacleHolder).
func (a *Admin) SetRunMode(ctx context.Context, spec RunModeSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}

// Order is the order that SetRunMode gives, for [Admin.Plan].
func (s RunModeSpec) Order() Order {
	return Order{Kind: OrderRunMode, Mode: s.Mode, To: s.Survivor, Stopped: s.Stopped, Force: s.Force, Reason: s.Reason}
}

// awaitNormal waits until the record of an ID is done.
func (a *Admin) awaitNormal(ctx context.Context, id string) (Answer, error) {
	c, err := a.waitFor(ctx, func(c *Cluster) bool {
		return c.MinorityRev == 0 || c.Minority.ID != id || c.Minority.Step == MinorityDone
	})
	switch {
	case err != nil:
		return Answer{}, err
	case c == nil:
		return Answer{}, fmt.Errorf("ha: %s of %s: the group is not in normal mode yet: %w", OrderRunMode, a.cluster, context.Cause(ctx))
	}
	return Answer{ID: id, Code: AnswerDone, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
}

// GroupReport is the state of a DCF group, in a [ClusterStatus].
type GroupReport struct {
	Leader   MemberID `json:"leader,omitempty"` // by its own word
	Term     Term     `json:"term"`             // of the group's elections, the newest that a member knows
	Majority bool     `json:"majority"`         // a living member is in touch with a leader that has enough votes
	Mode     RunMode  `json:"mode"`             // of the leader
	// Minority is the way out of a lost majority, while it is under way; nil
	// otherwise. With MinorityDone it only keeps members down that have to be
	// copied.
	Minority *Minority `json:"minority,omitempty"`
	// Change is the change of the group's nodes that is under way, and whose
	// servers are kept down because their nodes are not in the group; nil for none.
	Change *Regroup `json:"change,omitempty"`
}

func groupReport(c *Cluster) *GroupReport {
	if c.Settings.Arbitration != ArbitrationDCF {
		return nil
	}
	out := &GroupReport{}
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		out.Term = max(out.Term, st.Term)
		if !m.Alive() {
			continue
		}
		out.Majority = out.Majority || st.Majority
		if m.Status.Writable && st.Role == GroupLeader && m.Name == c.Grant.Holder {
			out.Leader, out.Mode = m.Name, st.Mode
		}
	}
	if c.MinorityRev != 0 {
		r := c.Minority
		out.Minority = &r
	}
	if c.RegroupRev != 0 {
		r := c.Regroup
		out.Change = &r
	}
	return out
}
