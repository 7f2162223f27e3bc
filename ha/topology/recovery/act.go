// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// act performs a step on the servers.
func (x *execution) act(ctx context.Context, s Step) error {
	m, parent := x.member(s.Member), x.member(s.Parent)
	if s.Parent != "" && s.Parent == x.job.Plan.Target && x.job.Plan.Request.Operation.ChangesPrimary() {
		parent = x.Probe(ctx, parent) // probe again, because the parent's role has changed
	}
	if s.Action == ActFollow || s.Action == ActRejoin || s.Action == ActRebuild {
		m = x.withTLS(m, parent)
	}
	switch s.Action {
	case ActHook:
		return x.Hooks.Run(ctx, s.Moment, x.job)
	case ActDelegate:
		if x.Delegate == nil {
			return errors.ErrUnsupported
		}
		return x.Delegate(ctx, x.job.Plan.Request)
	case ActFenceHost:
		return x.then(x.fenceHost(ctx, m), func(j *Job) { j.Cursor.Found.Fenced = true })
	case ActStart, ActStop, ActRejoin, ActRebuild:
		return x.actOnHost(ctx, s, m, parent)
	}
	limited, stop := x.whileProgressing(ctx, s, m)
	defer stop()
	err := x.actBySQL(limited, s, m, parent)
	if err != nil && limited.Err() != nil {
		err = fmt.Errorf("%w (%w)", context.Cause(limited), err)
	}
	if err != nil && ctx.Err() == nil {
		return x.stalled(ctx, s, m, err)
	}
	return err
}

// withTLS gives a former primary the TLS options that it last replicated with, or else those that its
// new source last replicated with.
func (x *execution) withTLS(m, parent topology.Member) topology.Member {
	known := x.job.Before.State.TLS
	if options := cmp.Or(known[m.Address], known[parent.Address]); m.Binlog != nil && m.Role == topology.Primary {
		binlog := *m.Binlog
		binlog.TLS, m.Binlog = options, &binlog
	}
	return m
}

// stalled records that a step has failed on the chosen replica, so that the next attempt can choose
// another one. It returns err with the cause that the replica shows, if any.
func (x *execution) stalled(ctx context.Context, s Step, m topology.Member, err error) error {
	if j := x.job; s.Optional || j.Cursor.Stage != stagePromote || s.Member != j.Plan.Target {
		return err
	}
	now := x.Probe(ctx, m)
	if !isReplica(&now) {
		return err
	}
	x.change(func(j *Job) {
		j.State.Stalled = with(j.State.Stalled, m.Address)
		// PostgreSQL may still complete a promotion that it has begun, and then accepts writes. MySQL
		// and MariaDB accept none until a later step allows them.
		if m.Binlog != nil && !now.Writable && j.State.Promoting == m.Address {
			j.State.Promoting = ""
		}
	})
	if now.Hindrance != "" {
		return fmt.Errorf("%w; %s", err, now.Hindrance)
	}
	return err
}

func (x *execution) actBySQL(ctx context.Context, s Step, m, parent topology.Member) error {
	switch s.Action {
	case ActReconnect:
		return x.reconnect(ctx, m)
	case ActCatchUp:
		return x.catchUp(ctx, m, parent)
	case ActApply:
		return x.Operator.WaitApplied(ctx, m, s.Position)
	case ActReadOnly:
		return x.Operator.SetReadOnly(ctx, m, true)
	case ActWritable:
		m.Events = x.job.Before.serving(&m).Events // a fence may have stopped them since
		return x.then(x.Operator.SetReadOnly(ctx, m, false), func(j *Job) { j.State.ReadOnly = false })
	case ActFence:
		return x.fence(ctx, m)
	case ActDetach:
		return x.detach(ctx, s, m)
	case ActPromote:
		return x.promote(ctx, s, m)
	case ActRestore:
		was := x.job.Before.Evidence.Serving
		return x.Operator.Promote(ctx, m, topology.Promotion{Sync: was.Sync, Former: *was})
	case ActFollow:
		return x.follow(ctx, m, parent)
	case ActGuard:
		if guard, ok := x.Operator.(topology.Guard); ok {
			return guard.Guard(ctx, m)
		}
	case ActSalvage:
		if salvager, ok := x.Operator.(topology.Salvager); ok {
			return salvager.ApplyReceived(ctx, m)
		}
	case ActDiscard:
		if salvager, ok := x.Operator.(topology.Salvager); ok {
			return salvager.DiscardReceived(ctx, m)
		}
	case ActSuspend, ActResume:
		return x.suspendOrResume(ctx, s, m, parent)
	case ActSwitchover:
		if switcher, ok := x.Operator.(topology.Switcher); ok {
			return x.then(switcher.Switchover(ctx, parent, m), func(j *Job) { j.State.replace(m.Address, Former{NoLoss: true}) })
		}
	}
	return fmt.Errorf("%w: %s", errors.ErrUnsupported, s.Action)
}

func (x *execution) actOnHost(ctx context.Context, s Step, m, parent topology.Member) error {
	host, ok := x.Operator.(topology.Lifecycle)
	if !ok {
		return errors.ErrUnsupported
	}
	settled := func(j *Job) { j.State.settle(m.Address) }
	switch s.Action {
	case ActStart:
		return host.Start(ctx, m)
	case ActStop:
		return host.Stop(ctx, m)
	case ActRejoin:
		err := host.Rejoin(ctx, m, parent)
		if !errors.Is(err, topology.ErrNeedsRebuild) {
			return x.then(err, settled)
		}
		x.change(func(j *Job) {
			if former, ok := j.State.Former[m.Address]; ok {
				former.NeedsRebuild = true
				j.State.Former[m.Address] = former
			}
		})
		if !s.Copy {
			return err
		}
		x.log(fmt.Sprintf("falling back to a full copy from %s (%v)", parent.Address, err), nil)
	}
	return x.then(host.Rebuild(ctx, m, parent), settled)
}

// then applies effect to the job if err is nil, and returns err.
func (x *execution) then(err error, effect func(*Job)) error {
	if err == nil {
		x.change(effect)
	}
	return err
}

// whileProgressing returns a context for step s. If the step waits for the member to apply changes,
// the context is canceled after StepTimeout without progress. For other steps, StepTimeout limits
// the total duration.
func (x *execution) whileProgressing(ctx context.Context, s Step, m topology.Member) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	applies := slices.Contains([]Action{ActCatchUp, ActApply, ActSalvage, ActDetach, ActPromote, ActFollow, ActSwitchover}, s.Action)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for {
			if !wait.For(ctx, x.StepTimeout) {
				return
			}
			now := x.Probe(ctx, m)
			if !applies || now.Applied.Compare(m.Applied) != topology.Ahead {
				cancel(fmt.Errorf("no progress for %v", x.StepTimeout))
			}
			m = now
		}
	})
	return ctx, func() { cancel(nil); watcher.Wait() }
}

// reconnect makes a replica reconnect, and returns when the replica streams again or the timeout
// expires. The next poll shows whether it succeeded.
func (x *execution) reconnect(ctx context.Context, m topology.Member) error {
	reconnector, ok := x.Operator.(topology.Reconnector)
	if !ok {
		return errors.ErrUnsupported
	}
	deadline := time.Now().Add(x.ReconnectTimeout)
	if err := reconnector.Reconnect(ctx, m); err != nil {
		return err
	}
	for ctx.Err() == nil && time.Now().Before(deadline) {
		if now := x.Probe(ctx, m); now.Receiving() {
			break
		}
		wait.For(ctx, x.ReconnectTimeout/10)
	}
	return ctx.Err()
}

// probePatiently repeats a probe that fails, so that one slow answer does not abort an operation.
func (x *execution) probePatiently(ctx context.Context, m topology.Member) topology.Member {
	const attempts = 5
	for range attempts {
		if m = x.Probe(ctx, m); m.Up() || m.Failure == topology.Refused || ctx.Err() != nil {
			break
		}
	}
	return m
}

func (x *execution) catchUp(ctx context.Context, m, parent topology.Member) error {
	if parent = x.probePatiently(ctx, parent); !parent.Up() {
		return fmt.Errorf("cannot read the position of %s: %s", parent.Address, parent.Error)
	}
	return x.then(x.Operator.WaitApplied(ctx, m, parent.Received), func(j *Job) {
		if j.Cursor.Found.Fenced && parent.Address == j.Plan.Primary {
			j.Cursor.Found.Final = parent.Received
		}
	})
}

func (x *execution) fence(ctx context.Context, m topology.Member) error {
	if now := x.Probe(ctx, m); isReplica(&now) {
		return errors.New("the server has become a replica")
	}
	return x.then(x.Operator.Fence(ctx, m), func(j *Job) {
		j.Cursor.Found.Fenced = j.Cursor.Found.Fenced || m.Address == j.Plan.Primary
		if former, ok := j.State.Former[m.Address]; ok {
			former.Fenced = true
			j.State.Former[m.Address] = former
		}
		if j.Plan.Request.Operation != Fence {
			return
		}
		// An operator who fences one of two primaries has chosen to keep the other one.
		others := j.Before.where(func(other *topology.Member) bool {
			return other.Address != m.Address && isPrimary(other) && other.Writable
		})
		if _, former := j.State.Former[m.Address]; m.Address != j.State.Primary && !former {
			put(&j.State.Former, m.Address, Former{Fenced: true})
			j.State.Strays = without(j.State.Strays, m.Address)
		} else if m.Address == j.State.Primary && len(others) == 1 {
			j.State.replace(others[0].Address, Former{Fenced: true})
		}
	})
}

func (x *execution) detach(ctx context.Context, s Step, m topology.Member) error {
	// Another monitor or an operator may have finished a failover since the poll.
	switch now := x.Probe(ctx, m); {
	case now.Down():
		return errors.New(now.Error)
	case isPrimary(&now):
		return errors.New("the server has become a primary")
	case now.Receiving() && x.followsOther(&now, s):
		return errors.New("the server now follows " + now.Upstream.Address)
	}
	position, err := x.Operator.Detach(ctx, m)
	if err == nil && !s.Position.IsZero() && !position.Contains(s.Position) {
		return fmt.Errorf("the server is at position %v instead of %v", position, s.Position)
	}
	return x.then(err, func(j *Job) { put(&j.Cursor.Found.Positions, m.Address, position) })
}

// followsOther reports whether a replica is streaming from a running primary other than the one
// that the step expects.
func (x *execution) followsOther(m *topology.Member, s Step) bool {
	upstream := x.job.Before.Snapshot.Member(m.Upstream.Address)
	if upstream == nil || upstream.Address == s.Parent || upstream.Address == x.job.Plan.Primary {
		return false
	}
	// An interrupted catch-up leaves the target following another detached replica.
	return x.job.Plan.Target != m.Address
}

func (x *execution) promote(ctx context.Context, s Step, m topology.Member) error {
	j := x.job
	old := *j.Before.serving(new(x.member(j.Plan.Primary)))
	p := topology.Promotion{Sync: old.Sync, Former: old}
	if old.Seen.IsZero() { // the old primary was never probed; assume that its settings match the replica's
		p.Sync = m.Sync
	}
	for _, later := range j.Cursor.Steps {
		if later.Parent == m.Address && (later.Action == ActFollow || later.Action == ActRejoin) {
			p.Replicas = append(p.Replicas, x.member(later.Member))
		}
	}
	if err := x.Operator.Promote(ctx, m, p); err != nil {
		return err
	}
	now := x.Probe(ctx, m)
	x.change(func(j *Job) {
		// Verify that the promoted server has every transaction that the election expected it to have.
		if lacks := now.Received.Lacks(s.Position); now.Up() && lacks.Transactions > 0 {
			j.Plan.NoLoss = false
			j.Plan.Risks = with(j.Plan.Risks, fmt.Sprintf("%s lacks %v that it had received before its promotion", m.Address, lacks))
		}
		fenced := j.Cursor.Found.Fenced && isPrimary(j.Before.Snapshot.Member(old.Address))
		j.State.replace(m.Address, Former{NoLoss: j.Plan.NoLoss, Fenced: fenced})
		j.State.ReadOnly = !j.Before.leavesReadOnly(j.Plan.Request, &m)
		if now.Up() && now.Binlog != nil && now.Binlog.File != "" {
			j.Cursor.Found.Coordinates = fmt.Sprint(now.Binlog.File, ":", now.Binlog.Offset)
		}
	})
	return nil
}

func (x *execution) follow(ctx context.Context, m, parent topology.Member) error {
	if now := x.Probe(ctx, m); isPrimary(&now) && m.Role != topology.Primary {
		return errors.New("the server has become a primary")
	}
	return x.then(x.Operator.Follow(ctx, m, parent), func(j *Job) {
		// Before its promotion, the candidate may catch up from another replica. In that case it still
		// counts as detached from the old primary.
		if catchesUp := j.Cursor.Stage == stagePromote && !j.Promoted(); !catchesUp {
			j.State.settle(m.Address)
		}
	})
}
