// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/plan"
)

// Task is work on two sites: a plan, and where its progress is kept. Made again from the
// same sites it is the same, so another process goes on with it.
type Task struct {
	Plan  plan.Plan
	Store plan.Store
}

// Runner runs the task on this machine. Callers add Confirm, Report and, for sites whose
// steps have programs on other machines, Exec.
func (t Task) Runner() *plan.Runner {
	return &plan.Runner{Plan: t.Plan, Store: t.Store, Exec: plan.Local{}}
}

// Start makes the standby site a copy of the primary one, which goes on accepting writes.
// Its own data are replaced, which the operator has to confirm.
func Start(primary, standby Site) (Task, error) {
	b := newBuilder("start disaster recovery from "+primary.Name()+" to "+standby.Name(), primary, standby)
	b.check("ready", withPreflight(isPrimary(primary), primary, PartOffer, standby, PartJoin))
	b.consent(fmt.Sprintf("All data of %s are replaced by those of %s, and it accepts no writes. Go on?", standby.Name(), primary.Name()), replaced(standby, primary))
	b.part(primary, standby, PartOffer)
	b.part(standby, primary, PartJoin)
	b.settle(primary, standby)
	return b.task()
}

// Switchover makes the standby site the primary one and the other way round. Nothing that
// was acknowledged is lost: writes stand still from the moment that one site has ceased to
// accept them until the other has all of its WAL and is promoted.
func Switchover(from, to Site) (Task, error) {
	b := newBuilder("switchover from "+from.Name()+" to "+to.Name(), from, to)
	b.check("ready", canSwitch(from, to))
	refuse := refusal(from, to)
	yield := b.part(from, to, PartYield)
	if len(yield) > 0 { // the last one: before it is done, there is nothing to take
		last := &yield[len(yield)-1]
		last.Undo = append([]plan.Op{refuse}, last.Undo...)
	}
	take := b.part(to, from, PartTake)
	if len(take) > 0 {
		take[0].Before = append([]plan.Check{hasYielded(from)}, take[0].Before...)
	}
	for i := range take {
		take[i].Undo = append([]plan.Op{refuse}, take[i].Undo...)
	}
	b.part(from, to, PartFollow)
	b.settle(to, from)
	return b.task()
}

// Failover makes the standby site the primary one without the other's word: what it has not
// received is lost, which the operator has to confirm. From is fenced first. One that
// cannot be seen is given as [Lost]; if it accepts writes all the same, there are two
// databases. [Return] brings it back. A task that was under way is given up.
func Failover(to, from Site) (Task, error) {
	b := newBuilder("failover from "+from.Name()+" to "+to.Name(), to, from)
	lost, risk := isLost(from), fmt.Sprintf("What %s has not received of %s is lost", to.Name(), from.Name())
	if lost {
		b.plan.Name += ", which is not fenced"
		risk += fmt.Sprintf(", and if %s accepts writes, there are two databases", from.Name())
	} else {
		b.check("ready", withPreflight(isSeen(from), to, PartSeize, from, PartFence))
	}
	b.consent(risk+". Go on?", missing(to, from))
	refuse := refusal(from, to)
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
	b.store.only = b.plan.Fingerprint()
	return b.task()
}

// Return makes the old primary site the standby of the one that has taken its place by
// [Failover]. What it has and the other lacks is thrown away, which the operator has to
// confirm; only what differs is copied, where the site can do that.
func Return(primary, old Site) (Task, error) {
	b := newBuilder("return of "+old.Name()+" as standby of "+primary.Name(), primary, old)
	b.check("ready", withPreflight(isPrimary(primary), primary, PartOffer, old, PartJoin))
	b.consent(fmt.Sprintf("What %s has and %s lacks is thrown away. Go on?", old.Name(), primary.Name()), replaced(old, primary))
	b.part(primary, old, PartOffer)
	b.part(old, primary, PartJoin)
	b.settle(primary, old)
	return b.task()
}

// Stop ends disaster recovery: the primary site goes on alone, and the other keeps its data
// and accepts no writes, until [Failover] or [Start] makes something of it. Either can be
// [Lost].
func Stop(primary, standby Site) (Task, error) {
	b := newBuilder("stop disaster recovery from "+primary.Name()+" to "+standby.Name(), primary, standby)
	b.part(primary, standby, PartDissolve)
	b.part(standby, primary, PartLeave)
	b.settle(primary, standby)
	return b.task()
}

// Unfinished gives the task that was begun on two sites and has not ended, to go on with or
// to take back; nil when there is none.
func Unfinished(ctx context.Context, a, b Site) (*Task, error) {
	p, err := joined(a, b).newest(ctx)
	if err != nil || p.Fingerprint == "" {
		return nil, err
	}
	for _, s := range [][2]Site{{a, b}, {b, a}} {
		one, other, lost := s[0], s[1], Lost(s[1].Name())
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
			if t, err := task(); err == nil && t.Plan.Fingerprint() == p.Fingerprint {
				return &t, nil
			}
		}
	}
	return nil, fmt.Errorf("%w: %q is under way, and this version or these sites would do it otherwise", plan.ErrOtherPlan, p.Plan)
}

// builder makes a task out of the parts of two sites.
type builder struct {
	plan  plan.Plan
	store *joint
	errs  []error
}

func newBuilder(name string, sites ...Site) *builder {
	b := &builder{plan: plan.Plan{Name: name}, store: joined(sites...)}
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

// part adds what a site does, and gives those steps to add to.
func (b *builder) part(s, other Site, p Part) []plan.Step {
	steps, err := s.Steps(p, other)
	if err != nil {
		b.errs = append(b.errs, fmt.Errorf("sdr: %s: %s: %w", s.Name(), p, err))
	}
	begin := len(b.plan.Steps)
	for _, step := range steps {
		step.Name = s.Name() + ": " + step.Name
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

// check adds a step that only looks.
func (b *builder) check(name string, checks ...plan.Check) {
	b.plan.Steps = append(b.plan.Steps, plan.Step{Name: name, Before: checks})
}

// consent adds a question, with the facts of the moment when it is asked.
func (b *builder) consent(question string, facts func(context.Context) (string, error)) {
	b.plan.Steps = append(b.plan.Steps, plan.Step{Name: "consent", Do: []plan.Op{plan.Consent{Question: question, Facts: facts}}})
}
