// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/plan"
)

// Task is an operation on two sites: a plan and the store for its progress. Building a task again
// from the same sites gives the same plan, so another process can resume it.
type Task struct {
	Plan  plan.Plan
	Store plan.Store
}

// Runner returns a runner that executes the task on this machine. The caller sets the runner's
// Confirm and Report fields. If the steps run programs on other machines, the caller must also set
// Exec.
func (t Task) Runner() *plan.Runner {
	return &plan.Runner{Plan: t.Plan, Store: t.Store, Exec: plan.Local{}}
}

// Start makes the standby site a copy of the primary site, which continues to accept writes. The
// standby site's data is replaced, which the operator must confirm.
func Start(primary, standby Site) (Task, error) {
	b := newBuilder("start disaster recovery from "+primary.Name()+" to "+standby.Name(), primary, standby)
	b.check("ready", canOffer(primary, standby))
	b.consent(fmt.Sprintf("All data of %s will be replaced with a copy of %s, and it will become read-only. Continue?", standby.Name(), primary.Name()),
		replaced(standby, primary))
	b.part(primary, standby, PartOffer)
	b.part(standby, primary, PartJoin)
	b.settle(primary, standby)
	return b.task()
}

// Switchover swaps the roles of the primary and standby sites without losing any acknowledged
// commit. Writes are blocked from the moment the old primary site stops accepting them until the
// other site has all of its WAL and is promoted.
func Switchover(from, to Site) (Task, error) {
	b := newBuilder("switchover from "+from.Name()+" to "+to.Name(), from, to)
	b.check("ready", canSwitch(from, to))
	refuse := rejection(from, to)
	yield := b.part(from, to, PartYield)
	if len(yield) > 0 { // the other site can take over only after the last of these steps
		last := &yield[len(yield)-1]
		last.Undo = append([]plan.Op{refuse}, last.Undo...)
	}
	take := b.part(to, from, PartTake)
	if len(take) > 0 {
		take[0].Before = append([]plan.Check{hasSteppedDown(from)}, take[0].Before...)
	}
	for i := range take {
		take[i].Undo = append([]plan.Op{refuse}, take[i].Undo...)
	}
	b.part(from, to, PartFollow)
	b.settle(to, from)
	return b.task()
}

// Failover promotes the standby site without the primary site's cooperation. WAL that the standby
// site has not received is lost, which the operator must confirm. The old primary site (from) is
// fenced first. If that site is unreachable, pass [Lost] in its place. If a lost site still accepts
// writes, the two databases diverge. [Return] brings the old site back. A task in progress is
// abandoned.
func Failover(to, from Site) (Task, error) {
	b := newBuilder("failover from "+from.Name()+" to "+to.Name(), to, from)
	lost, risk := isLost(from), fmt.Sprintf("Transactions that %s has not received from %s will be lost", to.Name(), from.Name())
	if lost {
		b.plan.Name += ", which is not fenced"
		risk += fmt.Sprintf(", and if %s still accepts writes, the two databases will diverge", from.Name())
	} else {
		b.check("ready", withPreflight(isReachable(from), to, PartSeize, from, PartFence))
	}
	b.consent(risk+". Continue?", missing(to, from))
	refuse := rejection(from, to)
	for _, p := range []struct {
		site, other Site
		part        Part
	}{{from, to, PartFence}, {to, from, PartSeize}} {
		steps := b.part(p.site, p.other, p.part)
		for i := range steps {
			if p.part == PartSeize || i == len(steps)-1 {
				steps[i].Undo = append([]plan.Op{refuse}, steps[i].Undo...)
			}
		}
	}
	b.settle(to)
	b.store.only = &b.plan
	return b.task()
}

// Return makes the old primary site the standby of the site that replaced it in a [Failover]. Data
// that only the old site has is discarded, which the operator must confirm. If the site supports
// it, only the differences are copied.
func Return(primary, old Site) (Task, error) {
	b := newBuilder("return of "+old.Name()+" as standby of "+primary.Name(), primary, old)
	b.check("ready", canOffer(primary, old))
	b.consent(fmt.Sprintf("Transactions that exist on %s but not on %s will be discarded. Continue?", old.Name(), primary.Name()), replaced(old, primary))
	b.part(primary, old, PartOffer)
	b.part(old, primary, PartJoin)
	b.settle(primary, old)
	return b.task()
}

// Stop ends disaster recovery. The primary site continues alone. The standby site keeps its data
// and accepts no writes until [Failover] or [Start] gives it a new role. Either site can be [Lost].
func Stop(primary, standby Site) (Task, error) {
	b := newBuilder("stop disaster recovery from "+primary.Name()+" to "+standby.Name(), primary, standby)
	b.part(primary, standby, PartDissolve)
	b.part(standby, primary, PartLeave)
	b.settle(primary, standby)
	return b.task()
}

// Unfinished returns the task that was started on two sites and has not finished, so that it can be
// resumed or undone. It returns nil if there is none.
func Unfinished(ctx context.Context, a, b Site) (*Task, error) {
	p, err := joined(a, b).newest(ctx)
	if err != nil || p.Fingerprint == "" {
		return nil, err
	}
	for _, s := range [][2]Site{{a, b}, {b, a}} {
		one := s[0]
		other := s[1]
		lost := Lost(s[1].Name())
		for _, task := range []func() (Task, error){
			func() (Task, error) { return Start(one, other) },
			func() (Task, error) { return Switchover(one, other) },
			func() (Task, error) { return Failover(one, other) },
			func() (Task, error) { return Failover(one, lost) },
			func() (Task, error) { return Return(one, other) },
			func() (Task, error) { return Stop(one, other) },
			func() (Task, error) { return Stop(one, lost) },
			func() (Task, error) { return Stop(lost, one) },
		} {
			if t, err := task(); err == nil && p.BelongsTo(t.Plan) {
				return &t, nil
			}
		}
	}
	return nil, fmt.Errorf("%w: %q cannot be resumed: it was started by another version or with other sites", plan.ErrOtherPlan, p.Plan)
}

// builder assembles a task from the parts of two sites.
type builder struct {
	plan  plan.Plan
	store *jointStore
	errs  []error
}

func newBuilder(name string, sites ...Site) *builder {
	b := &builder{plan: plan.Plan{Name: name, Version: version.String()}, store: joined(sites...)}
	if sites[0].Name() == sites[1].Name() {
		b.errs = append(b.errs, fmt.Errorf("sdr: both sites are named %q", sites[0].Name()))
	}
	return b
}

func (b *builder) task() (Task, error) {
	if err := errors.Join(b.errs...); err != nil {
		return Task{}, err
	}
	return Task{Plan: b.plan, Store: b.store}, b.plan.Check()
}

// part appends a site's steps for one part, and returns them so that the caller can extend them.
func (b *builder) part(s, other Site, p Part) []plan.Step {
	steps, err := s.Steps(p, other)
	if err != nil {
		b.errs = append(b.errs, fmt.Errorf("sdr: %s: %s: %w", s.Name(), p, err))
	}
	begin := len(b.plan.Steps)
	for _, step := range steps {
		step.Name = s.Name() + ": " + step.Name
		step.Reworded = slices.Concat(step.Reworded, reworded()) // also cover the checks and operations that this package adds to the step
		step.Before, step.Undo = slices.Clone(step.Before), slices.Clone(step.Undo)
		b.plan.Steps = append(b.plan.Steps, step)
	}
	return b.plan.Steps[begin:]
}

func (b *builder) settle(sites ...Site) {
	for i, s := range sites {
		b.part(s, sites[len(sites)-1-i], PartSettle)
	}
}

// check adds a step that only has preconditions.
func (b *builder) check(name string, checks ...plan.Check) {
	b.plan.Steps = append(b.plan.Steps, plan.Step{Name: name, Before: checks, Reworded: reworded()})
}

// consent adds a confirmation step that gathers and shows the current facts when it runs.
func (b *builder) consent(question string, facts func(context.Context) (string, error)) {
	b.plan.Steps = append(b.plan.Steps, plan.Step{Name: "consent", Do: []plan.Op{plan.Consent{Question: question, Facts: facts}}, Reworded: reworded()})
}
