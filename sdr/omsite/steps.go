// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// Steps implements [sdr.Site].
func (s *Site) Steps(p sdr.Part, other sdr.Site) ([]plan.Step, error) {
	steps, err := s.with(viewFor(p)).part(p, other)
	if p == sdr.PartSettle {
		steps = s.orPartial(steps, other)
	}
	for i, step := range steps {
		steps[i].Reworded = reworded()
		if len(step.Do) == 0 {
			continue
		}
		// The operations wait for the postconditions themselves. A run that resumes after a crash
		// therefore checks once and repeats the step immediately.
		step.After = slices.Clone(step.After)
		for j, c := range step.After {
			step.Do = append(step.Do, do("wait until "+c.What, func(ctx context.Context) error { return s.until(ctx, c.Look.(plan.Holds).Ask) }))
			step.After[j].Within = s.timeout() / graceDivisor
		}
		steps[i].Do, steps[i].After = step.Do, step.After
	}
	return steps, err
}

func viewFor(p sdr.Part) view {
	return view{partial: p == sdr.PartFence || p == sdr.PartSeize, eager: p != sdr.PartSeize}
}

// orPartial makes the steps of PartSettle skip unreachable machines at the end of a failover. Other
// tasks end with the same steps, so the steps read the stored relation at run time to tell the
// cases apart.
func (s *Site) orPartial(steps []plan.Step, other sdr.Site) []plan.Step {
	partial, _ := s.with(viewFor(sdr.PartSeize)).part(sdr.PartSettle, other) // cannot fail for PartSettle
	isFailover := func(ctx context.Context) bool {
		r, err := s.load(ctx)
		return err == nil && r.Forced
	}
	for i, step := range steps {
		for j, op := range step.Do {
			step.Do[j] = plan.Call{What: op.String(), Do: func(ctx context.Context, report func(plan.Advance)) error {
				if isFailover(ctx) {
					return partial[i].Do[j].(plan.Call).Do(ctx, report)
				}
				return op.(plan.Call).Do(ctx, report)
			}}
		}
		for j, c := range step.After {
			step.After[j] = check(c.What, func(ctx context.Context) (string, error) {
				if isFailover(ctx) {
					return partial[i].After[j].Look.(plan.Holds).Ask(ctx)
				}
				return c.Look.(plan.Holds).Ask(ctx)
			})
		}
	}
	return steps
}

// graceDivisor determines how long a postcondition may fail temporarily, for example while
// replication reconnects. The grace period is 1/100 of the timeout.
const graceDivisor = 100

// do wraps f as a plan operation. The description (what) is the command that an operator would run
// to do the same by hand.
func do(what string, f func(context.Context) error) plan.Op {
	return plan.Call{What: what, Do: func(ctx context.Context, _ func(plan.Advance)) error { return f(ctx) }}
}

// check returns a check on the state of servers or files.
func check(what string, why func(context.Context) (string, error)) plan.Check {
	return plan.Check{What: what, Look: plan.Holds{What: what, Ask: why}}
}

// unmet converts the result of a check into an error. It returns nil only if the check ran and
// passed.
func unmet(why string, err error) error {
	if err == nil && why != "" {
		return errors.New(why)
	}
	return err
}

// condition returns a precondition that may take a while to pass.
func (s *Site) condition(what string, why func(context.Context) (string, error)) plan.Check {
	c := check(what, why)
	c.Within = s.timeout()
	return c
}

// on runs f on a node, unless the node is skipped as unreachable.
func (s *Site) on(ctx context.Context, n *Node, f func(context.Context, *Node) error) error {
	if s.skips(ctx, n) {
		return nil
	}
	if err := f(ctx, n); err != nil && !s.skips(ctx, n) { // the machine may have failed in the meantime
		return err
	}
	return nil
}

// sequentially runs f on one node at a time, and stops at the first failure.
func (s *Site) sequentially(ctx context.Context, f func(context.Context, *Node) error) error {
	for _, n := range s.probeAll(ctx) {
		if err := s.on(ctx, n, f); err != nil {
			return err
		}
	}
	return nil
}

// onEach runs f on every node, even if it fails on some.
func (s *Site) onEach(ctx context.Context, f func(context.Context, *Node) error) error {
	errs := make([]error, len(s.c.Nodes))
	s.each(func(i int, n *Node) { errs[i] = s.on(ctx, n, f) })
	return errors.Join(errs...)
}

// onReachable is like onEach, but always skips unreachable nodes, regardless of the view.
func (s *Site) onReachable(ctx context.Context, f func(context.Context, *Node) error) error {
	return s.with(view{partial: true, eager: s.view.eager}).onEach(ctx, f)
}

// forEach returns the operations that run f on the nodes. The describe function returns the command
// for each node.
func (s *Site) forEach(describe func(*Node) string, f func(context.Context, *Node) error) []plan.Op {
	var ops []plan.Op
	for _, n := range s.nodes() {
		ops = append(ops, do(n.Name+": "+describe(n), func(ctx context.Context) error { return s.on(ctx, n, f) }))
	}
	return ops
}

// every checks a condition on each node, and names the nodes on which it fails.
func (s *Site) every(ctx context.Context, why func(context.Context, *Node) (string, error)) (string, error) {
	missing := make([]string, len(s.c.Nodes))
	err := s.onEach(ctx, func(ctx context.Context, n *Node) error {
		text, err := why(ctx, n)
		if text != "" {
			missing[slices.Index(s.nodes(), n)] = n.Name + ": " + text
		}
		return err
	})
	if err != nil {
		return "", err
	}
	return strings.Join(slices.DeleteFunc(missing, func(text string) bool { return text == "" }), "; "), nil
}

// recordStep returns an undoable step that modifies the relation record.
func (s *Site) recordStep(name, why string, is func(record) bool, change, back func(*record) error) plan.Step {
	return plan.Step{Name: name, Why: why,
		Do: []plan.Op{do("write "+relationFile+" on all nodes", func(ctx context.Context) error { return s.updateRecord(ctx, change) })},
		After: []plan.Check{check("the change is recorded", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err == nil && !is(r) {
				return "the change is not recorded", nil
			}
			return "", err
		})},
		Undo: []plan.Op{do("restore the previous "+relationFile+" on all nodes", func(ctx context.Context) error { return s.updateRecord(ctx, back) })},
	}
}

// Refuse implements [sdr.Site].
func (s *Site) Refuse(ctx context.Context, yielded sdr.State) error {
	if err := s.procedures().mayRefuse(ctx); err != nil {
		return err
	}
	for _, v := range s.servers(ctx) {
		switch {
		case v.err != nil:
			return fmt.Errorf("%w: %v", sdr.ErrTaken, v)
		case v.isWritable():
			return fmt.Errorf("%w: %v", sdr.ErrTaken, v)
		}
	}
	return s.updateRecord(ctx, func(r *record) error {
		r.Refused = max(r.Refused, yielded.End)
		r.Role = sdr.RoleStandby
		r.Forced = false
		return nil
	})
}
