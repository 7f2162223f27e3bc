// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// PauseUntil suspends all automatic role changes until Resume is called or the given time is
// reached. The pause ends as soon as the wall clock of any manager reaches that time, so a wrong
// clock can end the pause early or late; see [Config].TrustsClock.
func (a *Admin) PauseUntil(ctx context.Context, reason string, until time.Time) error {
	_, err := a.do(ctx, Order{Kind: OrderPause, Reason: reason, Until: until})
	return err
}

// ScheduleSwitchover schedules a switchover, which starts at the given time or up to
// [ScheduleGrace] later. It returns once the request is stored; use [Admin.AwaitAnswer] to wait for
// the result.
//
// A cluster has at most one scheduled switchover. It is validated when it is due, and rejected with
// the reasons if it would lose data or the cluster is paused. A switchover with a target survives a
// change of primary; one without a target is dropped if another member has become primary. A
// scheduled switchover does not block other requests.
func (a *Admin) ScheduleSwitchover(ctx context.Context, to MemberID, at time.Time) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderSwitchover, To: to, At: at})
}

// Cancel cancels the scheduled switchover, unless it is already due.
func (a *Admin) Cancel(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderCancel})
	return err
}

// AwaitAnswer waits until the request with the given ID is answered or ctx is done. The store keeps
// the latest 32 answers (keptAnswers).
func (a *Admin) AwaitAnswer(ctx context.Context, id string) (Answer, error) {
	return a.await(ctx, Plan{Order: Order{Kind: OrderSwitchover}}, id)
}

// Approve approves a pending automatic failover (see Settings.Approve). The approval is valid only
// for the next term. To preview the election, call [Admin.Plan] with OrderApprove.
func (a *Admin) Approve(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderApprove})
	return err
}

// BeginDowntime puts a member into maintenance until EndDowntime is called or the given time is
// reached; the zero time means no limit. During a downtime the member is not promoted, its manager
// does not start or rejoin its server, it is left out of the synchronous set, and its problems
// raise no alarms. The Admin's actor is recorded as the owner.
func (a *Admin) BeginDowntime(ctx context.Context, m MemberID, reason string, until time.Time) error {
	_, err := a.do(ctx, Order{Kind: OrderDowntime, Member: m, Reason: reason, Until: until})
	return err
}

// EndDowntime returns a member to service.
func (a *Admin) EndDowntime(ctx context.Context, m MemberID) error {
	_, err := a.do(ctx, Order{Kind: OrderEndDowntime, Member: m})
	return err
}

// Remove deletes the records of a member that is permanently gone. The request is rejected while
// the member's manager is running. Unless force is set, it is also rejected while the synchronous
// rules include the member, or if the member was the last primary and has not been replaced.
// [Admin.Plan] with OrderRemove describes the risk.
func (a *Admin) Remove(ctx context.Context, m MemberID, force bool) error {
	_, err := a.do(ctx, Order{Kind: OrderRemove, Member: m, Force: force})
	return err
}

// RunModeSpec selects whether a DCF group requires a majority or runs on a single surviving member.
type RunModeSpec struct {
	Mode RunMode
	// Survivor is the member that will run alone. It applies only to RunMinority. If it is empty,
	// the running member with the most WAL is chosen.
	Survivor MemberID
	// Stopped lists members that have no running manager. By listing a member, you assert that its
	// server is stopped. The managers cannot verify this. If such a server is running and clients can
	// reach it, two servers acknowledge writes. A node of the group that is not a cluster member can
	// be listed under any name.
	Stopped []MemberID
	// Force accepts the surviving member even if it has less WAL than another running member, is in
	// downtime, is tagged never to be promoted, or replaces another member that runs alone. WAL that
	// only the other members have is lost.
	Force  bool
	Reason string
}

// SetRunMode recovers from a lost majority, or returns to normal mode, in a cluster with
// [ArbitrationDCF].
//
// With RunMinority, one survivor is recorded as the only member that may run alone. All other
// managers stop their servers and report them as stopped, and the survivor is then switched to
// minority mode. SetRunMode returns when the survivor accepts writes. The managers continue
// automatically: they copy the other members from the survivor one at a time, and switch the
// survivor to normal mode once a majority has all WAL. A pause suspends this process. Each step is
// stored, so restarted managers resume it.
//
// A leader exits some seconds after it has lost its majority, and its manager starts it again. If the request
// needs that server, SetRunMode waits for it, for at most [Settings].PromoteLimit.
//
// RunNormal cancels a RunMinority request if the survivor's server has not been reconfigured yet.
// Otherwise it waits until the group is in normal mode again.
//
// The plan for the same request (an [Order] with OrderRunMode) previews these steps and the data
// loss. A rejection is a [*RefusedError] whose Obstacles list everything that blocks the request,
// including a member that already runs alone (ObstacleHolder).
func (a *Admin) SetRunMode(ctx context.Context, spec RunModeSpec) (Answer, error) {
	answer, err := a.do(ctx, spec.Order())
	if refused, ok := errors.AsType[*RefusedError](err); !ok || !awaitsServer(refused.Obstacles, refused.Verdicts) {
		return answer, err
	}
	c, loadErr := a.load(ctx)
	if loadErr != nil || c.Paused() { // no server is started during a pause
		return answer, err
	}
	restart, cancel := context.WithTimeout(ctx, c.Settings.WithDefaults().PromoteLimit)
	defer cancel()
	c, _ = a.waitFor(restart, func(c *Cluster) bool { // without the server, the refusal is the result
		p := MakePlan(a.cluster, c, spec.Order(), a.electionPolicy())
		return !awaitsServer(p.Obstacles, p.Verdicts)
	})
	if c == nil {
		return answer, err
	}
	return a.do(ctx, spec.Order())
}

// awaitsServer reports whether only the choice of the survivor blocks minority mode, while a member that could be
// chosen has a manager but no running server.
func awaitsServer(obstacles []Obstacle, verdicts []Verdict) bool {
	isOther := func(o Obstacle) bool {
		isStopped := func(v Verdict) bool { return v.Member == o.Member && v.Reason == ReasonNotRunning }
		return (o.Kind != ObstacleRole && o.Kind != ObstacleBehind) || !slices.ContainsFunc(verdicts, isStopped)
	}
	return len(obstacles) > 0 && !slices.ContainsFunc(obstacles, isOther)
}

// Order returns the request that SetRunMode submits, for use with [Admin.Plan].
func (s RunModeSpec) Order() Order {
	return Order{Kind: OrderRunMode, Mode: s.Mode, To: s.Survivor, Stopped: s.Stopped, Force: s.Force, Reason: s.Reason}
}

// awaitNormal waits until a recovery from a lost majority has finished. id identifies the recovery.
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
	Leader   MemberID `json:"leader,omitempty"` // the member that reports itself as the leader
	Term     Term     `json:"term"`             // latest election term of the group that any member knows
	Majority bool     `json:"majority"`         // a running member is in contact with a leader that has enough votes
	Mode     RunMode  `json:"mode"`             // the leader's run mode
	// Minority is the recovery from a lost majority, or nil if none is in progress. After the
	// recovery reaches MinorityDone, this record remains only to keep members stopped until they
	// have received a copy of the data.
	Minority *Minority `json:"minority,omitempty"`
	// Change describes the membership change in progress. It also lists the servers that are kept
	// stopped because their nodes are not in the group. It is nil if there is nothing to report.
	Change *Regroup `json:"change,omitempty"`
}
