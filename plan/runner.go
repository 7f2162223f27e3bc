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
	DefaultTimeout = 10 * time.Minute // of one program
	DefaultPoll    = time.Second      // pause between two looks
)

// Runner runs a plan. Its methods may be called one after the other, not at the
// same time.
type Runner struct {
	Plan  Plan
	Exec  Executor
	Store Store
	// Secret gives the value of a secret, without line end. Nil: there is none.
	Secret func(ctx context.Context, name string) (string, error)
	// Confirm asks the operator; true is yes. Nil: the answer is no.
	Confirm func(ctx context.Context, question string) (bool, error)
	// Report is told what happens while it happens. May be nil.
	Report func(Event)
	// Now gives the wall clock for records; nil is time.Now.
	Now     func() time.Time
	Timeout time.Duration // of one program; 0 is DefaultTimeout
	Poll    time.Duration // pause between two looks at a check; 0 is DefaultPoll
	// Parallel is how many steps that may run together ([Step].Together) do so. 0 and 1:
	// one step after another. With more, Exec must take several calls at once, as [Local]
	// and [SSH] do; the functions above are called one at a time all the same. When a step
	// fails, those that run with it go on to their ends, and the error has all that failed.
	Parallel int
}

// Event is a thing that happens in a run.
type Event struct {
	Step string
	Host string
	Kind EventKind
	Text string // the operation or check, or how far it is; never a secret
	// Of EventProgress, as in [Advance].
	Part float64
	Left time.Duration
}

// EventKind says what happened.
type EventKind string

// The kinds.
const (
	EventSkipped  EventKind = "done before" // by an earlier run
	EventFound    EventKind = "found done"  // before anything was done for it
	EventBegun    EventKind = "begun"
	EventDo       EventKind = "do"
	EventUndo     EventKind = "undo"
	EventWait     EventKind = "wait"
	EventProgress EventKind = "progress" // a [Call] says how far it is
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
		return "", fmt.Errorf("%w: %s: want one line", ErrSecret, name)
	}
	return value, nil
}

// open checks the plan, takes the lock and loads the progress.
func (r *Runner) open(ctx context.Context) (p Progress, unlock func() error, err error) {
	if r.Exec == nil || r.Store == nil {
		return p, nil, errors.New("plan: Runner: want Exec and Store")
	}
	if err := r.Plan.Check(); err != nil {
		return p, nil, err
	}
	if unlock, err = r.Store.Lock(ctx); err != nil {
		return p, nil, err
	}
	p, err = r.Store.Load(ctx)
	if err == nil && p.Fingerprint != "" && p.Fingerprint != r.Plan.Fingerprint() {
		err = fmt.Errorf("%w: it has %s (%s), this is %s (%s)", ErrOtherPlan, p.Plan, p.Fingerprint, r.Plan.Name, r.Plan.Fingerprint())
	}
	if err != nil {
		return p, nil, errors.Join(err, unlock())
	}
	p.Plan, p.Fingerprint = r.Plan.Name, r.Plan.Fingerprint()
	if p.Steps == nil {
		p.Steps = map[string]Record{}
	}
	return p, unlock, nil
}

// Run runs the steps that are not done, in their order, and ends at the first
// that fails or when ctx does. The error is a *[StepError] then. Called again,
// by this process or another, it goes on from there.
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

// save records the state of a step. It is done although ctx has ended: what has
// happened must be on record.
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
		if err := r.takeBack(ctx, s, p); errors.Is(err, ErrNoWayBack) {
			state = StateBegun
		} else if err != nil {
			return err
		}
	}
	if state != StateUndoing {
		// What was begun may still be on its way: a server that starts.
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
		if err := r.takeBack(ctx, s, p); err != nil {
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

// work does the operations of a step and proves that it is done.
func (r *Runner) work(ctx context.Context, s Step, m machine) error {
	for _, op := range s.Do {
		if _, ask := op.(question); ask {
			continue // and has been answered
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

// isDone looks whether everything holds that proves a step, and waits for it
// when wait is set.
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
			return false, nil // a program that is not there yet proves nothing
		}
	}
	return len(s.After) > 0, nil
}

// takeBack takes a step back.
func (r *Runner) takeBack(ctx context.Context, s Step, p *ledger) error {
	if err := r.save(ctx, p, s, Record{State: StateUndoing}); err != nil {
		return err
	}
	m := r.machine(s)
	for _, op := range s.Undo {
		r.report(s, EventUndo, op.String())
		if err := m.do(ctx, op); err != nil {
			if errors.Is(err, ErrNoWayBack) { // the next run looks whether it is done
				err = errors.Join(err, r.save(ctx, p, s, Record{State: StateBegun}))
			}
			return &StepError{s.Name, s.Host, PhaseUndo, op.String(), err}
		}
	}
	r.report(s, EventGone, "")
	return r.save(ctx, p, s, Record{})
}

// Undo takes back the steps that were done or begun, the last first, and ends
// at the first that fails. Steps without Undo have nothing to take back, and
// what a run found done without having begun it stays. Afterwards nothing is on
// record, so the plan is not under way any more.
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
		if err := r.takeBack(ctx, s, l); err != nil {
			return err
		}
	}
	return nil
}

// Settle records what a person found out about a step whose outcome was not
// known ([ErrOutcome]): that it is done, or that nothing of it is there.
func (r *Runner) Settle(ctx context.Context, step string, done bool) (err error) {
	p, unlock, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	i := slices.IndexFunc(r.Plan.Steps, func(s Step) bool { return s.Name == step })
	if i < 0 {
		return fmt.Errorf("plan: settle %q: no such step", step)
	}
	if state := p.Steps[step].State; state != StateBegun {
		return fmt.Errorf("plan: settle %q: it is not begun but %q", step, state)
	}
	if done {
		return r.save(ctx, &ledger{Progress: p}, r.Plan.Steps[i], Record{State: StateDone})
	}
	return r.save(ctx, &ledger{Progress: p}, r.Plan.Steps[i], Record{})
}

// Prospect is what [Runner.DryRun] says of one step.
type Prospect struct {
	Step    string
	Host    string
	State   State    // on record; empty: not begun
	Found   bool     // it is not on record as done and looks done
	Missing []string // what must hold before it and does not hold now
	Would   []string // what would be done
}

// String says it in one line.
func (p Prospect) String() string {
	head := p.Step
	if p.Host != "" {
		head += " (on " + p.Host + ")"
	}
	switch {
	case p.State == StateDone:
		return head + ": done before"
	case p.Found:
		return head + ": looks done, nothing to do"
	case len(p.Missing) > 0:
		return head + ": not yet possible: " + strings.Join(p.Missing, "; ")
	}
	return fmt.Sprintf("%s: would do %d operations", head, len(p.Would))
}

// DryRun looks at the machines and says of each step what a run would find and
// do. It changes nothing, neither there nor in the store. What must hold before
// a step can come from an earlier one; it is told as it is now.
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
