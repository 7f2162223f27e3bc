// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/plan"
)

// ErrCancelled is a cancellation cause. If the context of [Runner.Run] is canceled with it, the job
// ends and cannot be resumed.
var ErrCancelled = errors.New("cancelled")

// Runner executes jobs. All fields are required, except where noted.
type Runner struct {
	Operator topology.Operator
	// Probe reads one member again, as [topology.Collector.Probe] does.
	Probe func(ctx context.Context, m topology.Member) topology.Member
	// Latest returns the result of the most recent poll.
	Latest func() topology.Snapshot
	// Save stores the job durably, before each step and at the end. It must fail if another process
	// may have taken the job over; the step then does not run. Save must not retain j.
	Save func(j *Job) error
	// Report receives the job's record after each step, for display. It may be nil, and must not block.
	Report func(r Record)
	// Delegate performs an [ActDelegate] step. It may be nil.
	Delegate func(ctx context.Context, r Request) error
	Hooks    Hooks
	// ReconnectTimeout is the time allowed for a replica to reconnect to a primary that is alive.
	ReconnectTimeout time.Duration
	// StepTimeout is how long a step may go without progress before it is aborted. Steps that copy a
	// database have no timeout.
	StepTimeout time.Duration
}

// Run starts or resumes a job. It returns nil when the job has ended, whether the job succeeded or
// not. After an error the job is unfinished, and Run may be called with the last saved copy.
func (r *Runner) Run(ctx context.Context, j *Job) error {
	x := &execution{Runner: r, job: j}
	j.Before.Operator = r.Operator
	err := x.forward(ctx)
	cancelled := errors.Is(context.Cause(ctx), ErrCancelled)
	if x.unsaved != nil || (ctx.Err() != nil && !cancelled) {
		return errors.Join(x.unsaved, context.Cause(ctx))
	}
	if cancelled && err != nil {
		err = context.Cause(ctx)
	}
	if err != nil && j.Cursor.Stage != stageRollback {
		j.Error = err.Error()
		if !errors.Is(err, ErrCancelled) {
			j.enter(stageRollback, j.rollback())
		}
	}
	if j.Cursor.Stage == stageRollback {
		if err := x.runStage(ctx); err != nil && !cancelled {
			return err // this stage's steps are optional, so an error means an interruption
		}
	}
	j.Ended, j.Active = time.Now(), nil
	switch {
	case errors.Is(err, ErrCancelled):
		j.Outcome = Cancelled
	case j.Error != "":
		j.Outcome = Failed
	default:
		j.Outcome = Done
	}
	return r.Save(j)
}

// execution holds the state of one call to Run. It implements [plan.Store] for the job's stages.
type execution struct {
	*Runner
	mu      sync.Mutex // guards job while steps run concurrently
	job     *Job
	unsaved error
}

// forward runs the job's normal stages, that is, all except rollback.
func (x *execution) forward(ctx context.Context) error {
	j := x.job
	switch j.Cursor.Stage {
	case stageRollback:
		return nil
	case "":
		j.enter(stagePrepare, j.Plan.preparation())
	default:
		if err := x.resume(ctx); err != nil {
			return err
		}
	}
	if j.Cursor.Stage == stagePrepare {
		if err := x.runStage(ctx); err != nil || len(j.Cursor.Steps) == len(j.Plan.Steps) {
			return errors.Join(err, x.incomplete())
		}
		if err := x.elect(ctx); err != nil {
			return err
		}
	}
	return x.runStage(ctx)
}

// incomplete reports the failed steps of a repair. A repair continues with the other replicas after
// a step fails.
func (x *execution) incomplete() error {
	if j := x.job; j.Plan.Request.Operation == Repair && j.Cursor.Found.Skipped != "" {
		return errors.New(j.Cursor.Found.Skipped)
	}
	return nil
}

// resume decides where an interrupted job continues. The servers may have restarted or been changed
// by hand in the meantime, so fences and positions from before the interruption can no longer be
// trusted.
func (x *execution) resume(ctx context.Context) error {
	j := x.job
	x.log("resuming after an interruption", nil)
	operation := j.Plan.Request.Operation
	if !operation.ChangesPrimary() || j.Promoted() {
		return nil
	}
	if slices.ContainsFunc(j.Plan.Steps, func(s Step) bool { return s.Action == ActDelegate }) {
		return errors.New("the request may have reached the cluster's manager; check that manager's status for the result")
	}
	if j.State.Promoting != "" && isPrimary(new(x.Probe(ctx, x.member(j.State.Promoting)))) {
		return nil
	}
	old := x.Probe(ctx, x.member(j.Plan.Primary))
	switch {
	case operation == Switchover && (j.State.Promoting == "" || (old.Up() && old.Writable)):
		return errors.New("the switchover was interrupted before the promotion")
	case operation == Switchover:
		return nil
	case isPrimary(&old) && j.State.Promoting == "" && !j.Plan.Request.Force:
		return fmt.Errorf("%w: %s is running again", ErrCancelled, old.Address)
	}
	if j.State.Promoting != "" {
		j.Plan.Request.To = j.State.Promoting
	}
	j.Cursor.Found = findings{}
	j.enter(stagePrepare, j.Plan.preparation())
	return nil
}

// elect replaces the predicted steps with the actual ones, based on the replicas' final positions.
func (x *execution) elect(ctx context.Context) error {
	j := x.job
	c := j.Before
	c.State = j.State
	c.Snapshot.Members = slices.Clone(c.Snapshot.Members)
	latest := x.Latest()
	var probes sync.WaitGroup
	for i := range c.Snapshot.Members {
		m := &c.Snapshot.Members[i]
		isRoot := slices.ContainsFunc(j.Cursor.Steps, func(s Step) bool { return s.Action == ActDetach && s.Member == m.Address })
		if now := latest.Member(m.Address); isRoot {
			probes.Go(func() { *m = keepApplyError(*m, x.Probe(ctx, *m)) })
		} else if now != nil && m.Address != j.Plan.Primary && isPrimary(now) {
			*m = *now
		}
	}
	probes.Wait()
	if old := c.Snapshot.Member(j.Plan.Primary); old != nil && !old.Up() {
		c.Evidence.findOwnWrites(old, c.Snapshot)
	}
	found := j.Cursor.Found
	found.Positions = maps.Clone(found.Positions)
	for address := range found.Positions {
		m, was := c.Snapshot.Member(address), j.Before.Snapshot.Member(address)
		if !isReplica(m) || linkState(m) == topology.Streaming || linkState(m) == topology.Connecting {
			delete(found.Positions, address)
		} else if !m.Started.Equal(was.Started) {
			c.Evidence.Restarted = with(c.Evidence.Restarted, address)
		}
	}
	result := c.conclude(j.Plan, found)
	j.Plan.Verdicts = result.Verdicts
	if result.Refusal != "" {
		j.Plan.NoLoss = false
		return errors.New("cannot choose a new primary: " + result.Refusal)
	}
	result.Steps = slices.Concat(j.Cursor.Steps, []Step{j.Plan.Steps[len(j.Cursor.Steps)]}, result.Steps)
	if j.Plan.Request.Force { // keep the risks that Force accepted in the original plan
		for _, risk := range j.Plan.Risks {
			result.Risks = with(result.Risks, risk)
		}
	}
	result.State, j.Plan = j.Plan.State, result
	x.log(fmt.Sprintf("chose %s as the new primary; it has received %v", result.Target, found.Positions[result.Target]), nil)
	j.enter(stagePromote, result.Steps[len(j.Cursor.Steps)+1:])
	return nil
}

// keepApplyError returns a replica's current state. A detach restarts a failed applier, which hides
// its error for a moment, so the earlier error is kept unless the replica has made progress.
func keepApplyError(was, now topology.Member) topology.Member {
	failed := was.Binlog != nil && was.Upstream != nil && was.Upstream.ApplyError != ""
	if failed && now.Upstream != nil && now.Applied.Compare(was.Applied) != topology.Ahead {
		link := *now.Upstream
		link.ApplyError, now.Upstream = was.Upstream.ApplyError, &link
	}
	return now
}

func stepName(i int, s Step) string { return fmt.Sprintf("%d-%s", i+1, s.Action) }

// runStage runs the remaining steps of the current stage.
func (x *execution) runStage(ctx context.Context) error {
	cursor := &x.job.Cursor
	if len(cursor.Steps) == 0 {
		return nil
	}
	p := plan.Plan{Name: string(x.job.Plan.Request.Operation) + ": " + cursor.Stage}
	for i, s := range cursor.Steps {
		call := plan.Call{What: stepName(i, s), Do: func(ctx context.Context, _ func(plan.Advance)) error { return x.step(ctx, s) }}
		p.Steps = append(p.Steps, plan.Step{Name: call.What, Do: []plan.Op{call}, Together: s.Together})
	}
	err := (&plan.Runner{Plan: p, Exec: plan.Local{}, Store: x, Parallel: len(p.Steps)}).Run(ctx)
	if failed, ok := errors.AsType[*plan.StepError](err); ok {
		return failed.Err
	}
	return err
}

// Lock implements [plan.Store]. It does nothing, because Save already fails if another process has
// taken over.
func (x *execution) Lock(context.Context) (func() error, error) {
	return func() error { return nil }, nil
}

// Load implements [plan.Store].
func (x *execution) Load(context.Context) (plan.Progress, error) {
	p := x.job.Cursor.Progress
	p.Steps = maps.Clone(p.Steps)
	return p, nil
}

// Save implements [plan.Store]. It records that a step is about to run. The step's completion is not
// stored until the next step starts, which is safe because every step can be repeated.
func (x *execution) Save(_ context.Context, p plan.Progress) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	j := x.job
	before, begins := j.Cursor.Progress, false
	j.Cursor.Progress = p
	for i, s := range j.Cursor.Steps {
		if now := p.Steps[stepName(i, s)]; now.State == plan.StateBegun && now != before.Steps[stepName(i, s)] {
			begins = true
			j.intend(s)
			j.activate(s)
		}
	}
	if begins && x.unsaved == nil {
		x.unsaved = x.Runner.Save(j)
	}
	return x.unsaved
}

// intend records a step's possible effects before it runs, in case the job is interrupted before
// the outcome is known.
func (j *Job) intend(s Step) {
	switch s.Action {
	case ActDetach:
		j.State.Detached = with(j.State.Detached, s.Member)
	case ActPromote, ActSwitchover:
		if j.State.Primary != s.Member {
			if other := j.State.Promoting; other != "" && other != s.Member {
				put(&j.State.Former, other, Former{})
			}
			j.State.Promoting = s.Member
		}
	case ActRejoin, ActStop:
		if former, ok := j.State.Former[s.Member]; ok {
			former.Rejoining = s.Action == ActRejoin
			j.State.Former[s.Member] = former
		}
	case ActFenceHost: // if the failover fails and the server returns, a repair removes the stored fence
		j.State.ReadOnly = j.State.ReadOnly || (s.Member == j.State.Primary && j.Before.fencesOnHost(j.Before.Snapshot.Member(s.Member)))
	case ActReadOnly, ActFence:
		j.State.ReadOnly = j.State.ReadOnly || (s.Member == j.State.Primary && j.Plan.Request.Operation.ChangesPrimary())
	}
}

// step runs one step and records its result.
func (x *execution) step(ctx context.Context, s Step) error {
	defer x.finished(s)
	err := x.act(ctx, s)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	x.log(s.Text, err)
	if err == nil {
		return nil
	}
	err = describeFailure(s, err)
	if !s.Optional {
		return err
	}
	x.change(func(j *Job) {
		if s.Action != ActHook {
			j.Cursor.Found.Skipped = err.Error()
		}
		if j.Promoted() && (s.Action == ActFollow || s.Action == ActRejoin) {
			j.LeftOut = with(j.LeftOut, s.Member)
		}
	})
	return nil
}

func (x *execution) change(edit func(*Job)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	edit(x.job)
}

func (x *execution) log(text string, err error) {
	entry := Entry{At: time.Now(), Text: text}
	if err != nil {
		entry.Error = err.Error()
	}
	x.change(func(j *Job) { j.Log = append(j.Log, entry) })
}

// member returns a member's state at the time the plan was created.
func (x *execution) member(address string) topology.Member {
	if m := x.job.Before.Snapshot.Member(address); m != nil {
		return *m
	}
	return topology.Member{Address: address}
}
