// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/plan"
)

// Client plans and follows the upgrades of one cluster. Its errors match [ha.ErrRefused] if nothing was
// changed, and [ha.ErrFailed] if an upgrade began but did not succeed.
type Client struct {
	Store   dcs.Store
	Cluster string
	Actor   string // the person or program that is recorded as the author
	Reason  string // recorded with the upgrade; may be empty
}

func (c Client) records() records { return records{c.Store, c.Cluster} }

// outcome is an error that matches ha.ErrRefused or ha.ErrFailed.
type outcome struct {
	kind error
	text string
}

func (o *outcome) Error() string { return o.text }
func (o *outcome) Unwrap() error { return o.kind }

func refuse(format string, args ...any) error {
	return &outcome{ha.ErrRefused, fmt.Sprintf(format, args...)}
}

func fail(format string, args ...any) error {
	return &outcome{ha.ErrFailed, fmt.Sprintf(format, args...)}
}

// Run executes a plan from a [Client], and passes its progress to report, which
// may be nil. If ctx is done first, a minor upgrade stops after the current restart, and the members
// continue a major upgrade by themselves.
func Run(ctx context.Context, p plan.Plan, report func(plan.Event)) error {
	err := (&plan.Runner{Plan: p, Exec: plan.Local{}, Store: new(plan.MemoryStore), Report: report}).Run(ctx)
	step, ok := errors.AsType[*plan.StepError](err)
	switch {
	case !ok:
		return err
	case errors.Is(err, ha.ErrRefused) && step.Step != p.Steps[0].Name: // earlier steps have changed something
		return fail("%s: %v", step.Step, step.Err)
	}
	return fmt.Errorf("%s: %w", step.Step, step.Err)
}

func newStep(name, why string, do func(context.Context, func(plan.Advance)) error) plan.Step {
	return plan.Step{Name: name, Why: why, Do: []plan.Op{plan.Call{What: name, Do: do}}}
}

// participants returns the members that take part in an upgrade, and those that do not.
func participants(c *ha.Cluster) (in, out []ha.MemberID) {
	for i := range c.Members {
		if m := &c.Members[i]; present(m) {
			in = append(in, m.Name)
		} else {
			out = append(out, m.Name)
		}
	}
	return in, out
}

// progress returns a function that reports what a step is waiting for, whenever that changes. It
// ignores the states that every restarting server passes through quickly.
func progress(say func(plan.Advance)) func(string) {
	const quiet = 3 * time.Second
	last, since := "", time.Now()
	return func(text string) {
		if text == "" {
			since = time.Now()
		} else if text != last && time.Since(since) >= quiet {
			last, since = text, time.Now()
			say(plan.Advance{Text: text})
		}
	}
}
