// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrNoScript means that the plan cannot be written as a shell script, because it has steps that
// only a Go program can run ([Call], [Consent], [Holds]).
var ErrNoScript = errors.New("plan: the step cannot be written as a shell script")

// Call is an operation implemented by a Go function, which runs in the process that executes the
// plan. Use it for work that no external command can do, such as sending a request to a cluster
// through its store.
type Call struct {
	// What is a one-line description of the operation. It must mention every input of the Do
	// function, because plans are compared by their text and functions cannot be compared.
	What string
	// Do performs the operation. It may report progress through its callback argument, which must
	// not be called from another goroutine.
	Do      func(ctx context.Context, say func(Advance)) error
	Timeout time.Duration // if 0, only the context's deadline applies
}

// Advance reports the progress of a long operation.
type Advance struct {
	Text string        // progress message, such as "12 of 80 GiB copied"; must not contain secrets
	Part float64       // fraction completed, from 0 to 1; 0 if unknown
	Left time.Duration // remaining time; 0 if unknown
}

// Holds is a check implemented by a Go function, which runs in the process that executes the plan.
type Holds struct {
	What string // one-line description of what is inspected
	// Ask returns the reason why the check fails, or "" if it passes. It must not change anything.
	Ask func(ctx context.Context) (why string, err error)
}

// String returns the description of the operation.
func (c Call) String() string { return c.What }

// String returns the description of the check.
func (h Holds) String() string { return h.What }

func (c Call) check() error {
	if !isLine(c.What) || c.Do == nil {
		return errors.New("call: the fields Do and What are required, and What must be a single line")
	}
	return nil
}

func (h Holds) check() error {
	if !isLine(h.What) || h.Ask == nil {
		return errors.New("holds: the fields Ask and What are required, and What must be a single line")
	}
	return nil
}

func (c Call) shell(*script)      {} // never called, because [Plan.Shell] rejects such plans
func (h Holds) shellTest() string { return "false" }

func (m machine) call(ctx context.Context, c Call) error {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	return c.Do(ctx, func(a Advance) {
		if m.r.Report != nil {
			m.r.Report(Event{Step: m.s.Name, Host: m.s.Host, Kind: EventProgress, Text: a.Text, Part: a.Part, Left: a.Left})
		}
	})
}

// scriptable checks that every step can be written as a shell script. The error names the offending
// step.
func (p Plan) scriptable() error {
	for _, s := range p.Steps {
		for _, op := range slices.Concat(s.Do, s.Undo) {
			switch op.(type) {
			case Call, Consent:
				return fmt.Errorf("%w: step %q: %s", ErrNoScript, s.Name, op)
			}
		}
		for _, c := range slices.Concat(s.Before, s.After) {
			if h, ok := c.Look.(Holds); ok {
				return fmt.Errorf("%w: step %q: %s", ErrNoScript, s.Name, h.What)
			}
		}
	}
	return nil
}
