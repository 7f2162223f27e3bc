// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Defaults of a [Runner].
const (
	DefaultTimeout = 10 * time.Minute // timeout for one program
	DefaultPoll    = time.Second      // longest interval between evaluations of a check
)

// Runner runs a plan. Its methods must not be called concurrently.
type Runner struct {
	Plan  Plan
	Exec  Executor
	Store Store
	// Secret returns the value of a secret, without a newline. If nil, no secrets are available.
	Secret func(ctx context.Context, name string) (string, error)
	// Confirm asks the operator a question and reports whether the answer is yes. If Confirm is
	// nil, every question is treated as declined.
	Confirm func(ctx context.Context, question string) (bool, error)
	// Report receives events as they happen. May be nil.
	Report func(Event)
	// Now returns the wall-clock time for records. If nil, time.Now is used.
	Now     func() time.Time
	Timeout time.Duration // timeout for each program; 0 means DefaultTimeout
	Poll    time.Duration // longest interval between evaluations of a check; 0 means DefaultPoll
	// Parallel is the maximum number of steps that run concurrently. Only steps with
	// [Step].Together set are eligible. If it is 0 or 1, steps run sequentially. Otherwise Exec
	// must be safe for concurrent use, as [Local] and [SSH] are; the callbacks above are still
	// called one at a time. When a step fails, the other running steps finish, and the error
	// includes every failure.
	Parallel int
}

// Event reports something that happened during a run.
type Event struct {
	Step string
	Host string
	Kind EventKind
	Text string // describes the operation, check or progress; never contains secrets
	// Part is the fraction of the work completed. It is set only for EventProgress; see [Advance].
	Part float64
	Left time.Duration
}

// EventKind is the type of an [Event].
type EventKind string

// The event kinds.
const (
	EventSkipped  EventKind = "done before" // completed by an earlier run
	EventFound    EventKind = "found done"  // the step was not needed: its goal was already met
	EventBegun    EventKind = "begun"
	EventDo       EventKind = "do"
	EventUndo     EventKind = "undo"
	EventWait     EventKind = "wait"
	EventProgress EventKind = "progress" // a [Call] reports its progress
	EventDone     EventKind = "done"
	EventGone     EventKind = "taken back"
)

func (r *Runner) timeout() time.Duration {
	if r.Timeout > 0 {
		return r.Timeout
	}
	return DefaultTimeout
}

func (r *Runner) poll() time.Duration {
	if r.Poll > 0 {
		return r.Poll
	}
	return DefaultPoll
}

func (r *Runner) report(s Step, kind EventKind, text string) {
	if r.Report != nil {
		r.Report(Event{Step: s.Name, Host: s.Host, Kind: kind, Text: text})
	}
}

func (r *Runner) ask(ctx context.Context, question string) error {
	if r.Confirm == nil {
		return ErrRefused
	}
	yes, err := r.Confirm(ctx, question)
	if err == nil && !yes {
		err = ErrRefused
	}
	return err
}

func (r *Runner) secret(ctx context.Context, name string) (string, error) {
	if r.Secret == nil {
		return "", fmt.Errorf("%w: %s", ErrSecret, name)
	}
	value, err := r.Secret(ctx, name)
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrSecret, name, err)
	}
	if value == "" || strings.ContainsAny(value, "\n\r\x00") {
		return "", fmt.Errorf("%w: %s: the secret must be a single line", ErrSecret, name)
	}
	return value, nil
}

// open checks the plan, takes the lock and loads the progress.
func (r *Runner) open(ctx context.Context) (p Progress, unlock func() error, err error) {
	if r.Exec == nil || r.Store == nil {
		return p, nil, errors.New("plan: Runner: Exec and Store are required")
	}
	if err := r.Plan.Check(); err != nil {
		return p, nil, err
	}
	if unlock, err = r.Store.Lock(ctx); err != nil {
		return p, nil, err
	}
	p, err = r.Store.Load(ctx)
	if err == nil && p.Fingerprint != "" && !p.BelongsTo(r.Plan) {
		err = fmt.Errorf("%w: the saved progress is for %s (%s), but this plan is %s (%s)", ErrOtherPlan, p.Plan, p.Fingerprint, r.Plan.Name, r.Plan.Fingerprint())
	}
	if err != nil {
		return p, nil, errors.Join(err, unlock())
	}
	p.Plan, p.Fingerprint = r.Plan.Name, r.Plan.Fingerprint()
	p.Outline, p.Version = r.Plan.outline(), r.Plan.Version
	if p.Steps == nil {
		p.Steps = map[string]Record{}
	}
	return p, unlock, nil
}

// Run runs the remaining steps in order. It stops at the first failure or when ctx is done, and
// then returns a *[StepError]. Calling Run again, in this process or another, resumes from that
// point.
func (r *Runner) Run(ctx context.Context) (err error) {
	p, unlock, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	l := &ledger{Progress: p}
	for steps := range r.groups() {
		if err := r.together(ctx, steps, l); err != nil {
			return err
		}
	}
	return nil
}

// save records the state of a step. It runs even if ctx is done, because what has already happened
// must be recorded.
func (r *Runner) save(ctx context.Context, p *ledger, s Step, record Record) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := r.Now
	if now == nil {
		now = time.Now
	}
	if record.State == "" {
		delete(p.Steps, s.Name)
	} else {
		record.At = now()
		p.Steps[s.Name] = record
	}
	p.Saved++
	p.Ended = !slices.ContainsFunc(r.Plan.Steps, func(s Step) bool { return p.Steps[s.Name].State != StateDone })
	return r.Store.Save(context.WithoutCancel(ctx), p.Progress.clone())
}

func (r *Runner) step(ctx context.Context, s Step, p *ledger) error {
	state := p.record(s).State
	if state == StateDone {
		r.report(s, EventSkipped, "")
		return nil
	}
	fail := func(phase Phase, what string, err error) error { return &StepError{s.Name, s.Host, phase, what, err} }
	if err := ctx.Err(); err != nil {
		return fail(PhaseLook, "", context.Cause(ctx))
	}
	if state == StateUndoing {
		if err := r.undoStep(ctx, s, p); errors.Is(err, ErrNoWayBack) {
			state = StateBegun
		} else if err != nil {
			return err
		}
	}
	if state != StateUndoing {
		// A step begun by an earlier run may still be taking effect. For example, a server may
		// still be starting up.
		done, err := r.isDone(ctx, s, state == StateBegun && !s.Awaits)
		if err != nil {
			return fail(PhaseLook, "", err)
		}
		if done {
			r.report(s, EventFound, "")
			return r.save(ctx, p, s, Record{State: StateDone, Found: state != StateBegun})
		}
	}
	if state == StateBegun && s.Again == AgainAsk {
		return fail(PhaseLook, "", ErrOutcome)
	}
	if state == StateBegun && s.Again == AgainUndo {
		if err := r.undoStep(ctx, s, p); err != nil {
			return err
		}
	}
	m := r.machine(s)
	for _, c := range s.Before {
		ok, reason, err := m.wait(ctx, c)
		if err == nil && !ok {
			err = fmt.Errorf("%w: %s", ErrBefore, reason)
		}
		if err != nil {
			return fail(PhaseBefore, c.What, err)
		}
	}
	if ask, _ := first(s.Do).(question); ask != nil {
		if err := m.do(ctx, ask); err != nil {
			return fail(PhaseDo, ask.String(), err)
		}
	}
	// From here on the step counts as begun.
	if err := r.save(ctx, p, s, Record{State: StateBegun}); err != nil {
		return err
	}
	r.report(s, EventBegun, s.Why)
	if err := r.work(ctx, s, m); err != nil {
		return err
	}
	r.report(s, EventDone, "")
	return r.save(ctx, p, s, Record{State: StateDone})
}

// work runs the operations of a step and verifies its postconditions.
func (r *Runner) work(ctx context.Context, s Step, m machine) error {
	for _, op := range s.Do {
		if _, ask := op.(question); ask {
			continue // the operator has already answered
		}
		r.report(s, EventDo, op.String())
		if err := m.do(ctx, op); err != nil {
			return &StepError{s.Name, s.Host, PhaseDo, op.String(), err}
		}
	}
	for _, c := range s.After {
		r.report(s, EventWait, c.What)
		ok, reason, err := m.wait(ctx, c)
		if err == nil && !ok {
			err = fmt.Errorf("%w: %s", ErrAfter, reason)
		}
		if err != nil {
			return &StepError{s.Name, s.Host, PhaseAfter, c.What, err}
		}
	}
	return nil
}

func first(ops []Op) Op {
	if len(ops) == 0 {
		return nil
	}
	return ops[0]
}

// isDone reports whether all postconditions of a step pass. If wait is set, it waits for them.
func (r *Runner) isDone(ctx context.Context, s Step, wait bool) (bool, error) {
	m := r.machine(s)
	for _, c := range s.After {
		if !wait {
			c.Within = 0
		}
		ok, _, err := m.wait(ctx, c)
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}
		if err != nil || !ok {
			return false, nil // the check's program may not be installed yet, so the step is not known to be done
		}
	}
	return len(s.After) > 0, nil
}

// undoStep undoes a step.
func (r *Runner) undoStep(ctx context.Context, s Step, p *ledger) error {
	if err := r.save(ctx, p, s, Record{State: StateUndoing}); err != nil {
		return err
	}
	m := r.machine(s)
	for _, op := range s.Undo {
		r.report(s, EventUndo, op.String())
		if err := m.do(ctx, op); err != nil {
			if errors.Is(err, ErrNoWayBack) { // the next run checks whether the step is done
				err = errors.Join(err, r.save(ctx, p, s, Record{State: StateBegun}))
			}
			return &StepError{s.Name, s.Host, PhaseUndo, op.String(), err}
		}
	}
	r.report(s, EventGone, "")
	return r.save(ctx, p, s, Record{})
}

// Undo undoes the steps that were completed or started, in reverse order, and stops at the first
// failure. It skips steps that have no Undo, and steps that never ran because their goal was
// already met. On success, it clears the saved progress.
func (r *Runner) Undo(ctx context.Context) (err error) {
	p, unlock, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	l := &ledger{Progress: p}
	for _, s := range slices.Backward(r.Plan.Steps) {
		record := l.record(s)
		if record.State == "" {
			continue
		}
		if ctx.Err() != nil {
			return &StepError{s.Name, s.Host, PhaseUndo, "", context.Cause(ctx)}
		}
		if record.Found {
			if err := r.save(ctx, l, s, Record{}); err != nil {
				return err
			}
			continue
		}
		if err := r.undoStep(ctx, s, l); err != nil {
			return err
		}
	}
	return nil
}

// Settle resolves a step whose outcome was unknown ([ErrOutcome]). After checking manually, the
// operator uses it to record either that the step is done or that it had no effect.
func (r *Runner) Settle(ctx context.Context, step string, done bool) (err error) {
	p, unlock, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	i := slices.IndexFunc(r.Plan.Steps, func(s Step) bool { return s.Name == step })
	if i < 0 {
		return fmt.Errorf("plan: cannot settle %q: no such step", step)
	}
	if state := p.Steps[step].State; state != StateBegun {
		return fmt.Errorf("plan: cannot settle step %q: its state is %q, but only a step in state 'begun' can be settled", step, state)
	}
	if done {
		return r.save(ctx, &ledger{Progress: p}, r.Plan.Steps[i], Record{State: StateDone})
	}
	return r.save(ctx, &ledger{Progress: p}, r.Plan.Steps[i], Record{})
}

// Prospect is the result of [Runner.DryRun] for one step.
type Prospect struct {
	Step    string
	Host    string
	State   State    // the recorded state; empty if the step has not started
	Found   bool     // the step is not recorded as done, but its postconditions already pass
	Missing []string // preconditions that fail now
	Would   []string // operations that would run
}

// String returns a one-line summary.
func (p Prospect) String() string {
	head := p.Step
	if p.Host != "" {
		head += " (on " + p.Host + ")"
	}
	switch {
	case p.State == StateDone:
		return head + ": done before"
	case p.Found:
		return head + ": already in the desired state, nothing to do"
	case len(p.Missing) > 0:
		return head + ": preconditions not met yet: " + strings.Join(p.Missing, "; ")
	}
	return fmt.Sprintf("%s: would do %d operations", head, len(p.Would))
}

// DryRun inspects the machines and reports what a run would find and do for each step. It changes
// neither the machines nor the store. Preconditions are evaluated against the current state, so one
// may be reported as failing even though an earlier step would satisfy it in a real run.
func (r *Runner) DryRun(ctx context.Context) (all []Prospect, err error) {
	p, unlock, err := r.open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	for _, s := range r.Plan.Steps {
		one := Prospect{Step: s.Name, Host: s.Host, State: p.Steps[s.Name].State}
		if one.State != StateDone {
			if one.Found, err = r.isDone(ctx, s, false); err != nil {
				return all, &StepError{s.Name, s.Host, PhaseLook, "", err}
			}
		}
		if one.State != StateDone && !one.Found {
			for _, c := range s.Before {
				ok, reason, err := r.machine(s).holds(ctx, c)
				if err != nil {
					reason = err.Error()
				}
				if err != nil || !ok {
					one.Missing = append(one.Missing, c.What+": "+reason)
				}
			}
			for _, op := range s.Do {
				one.Would = append(one.Would, op.String())
			}
		}
		all = append(all, one)
	}
	return all, nil
}
