// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
)

// TestCallsRunInTheProgram runs, repeats and undoes a step implemented by a Go function, and checks
// that the step's progress is reported.
func TestCallsRunInTheProgram(t *testing.T) {
	var on bool
	var calls int
	set := func(to bool) func(context.Context, func(plan.Advance)) error {
		return func(_ context.Context, report func(plan.Advance)) error {
			calls++
			report(plan.Advance{Text: "half", Part: 0.5, Left: time.Minute})
			on = to
			return nil
		}
	}
	p := plan.Plan{Name: "switch", Steps: []plan.Step{{
		Name: "on",
		Do:   []plan.Op{plan.Call{What: "switch it on", Do: set(true)}},
		After: []plan.Check{{What: "it is on", Look: plan.Holds{What: "the switch", Ask: func(context.Context) (string, error) {
			if !on {
				return "it is off", nil
			}
			return "", nil
		}}}},
		Undo: []plan.Op{plan.Call{What: "switch it off", Do: set(false)}},
	}}}
	var heard []plan.Event
	r := plan.Runner{Plan: p, Exec: plan.Local{}, Store: new(plan.MemoryStore), Report: func(e plan.Event) {
		if e.Kind == plan.EventProgress {
			heard = append(heard, e)
		}
	}}
	for range 2 { // the second run skips the completed step
		if err := r.Run(t.Context()); err != nil || !on || calls != 1 {
			t.Fatalf("run: %v, on: %v, calls: %d", err, on, calls)
		}
	}
	if len(heard) != 1 || heard[0].Part != 0.5 || heard[0].Left != time.Minute || heard[0].Text != "half" || heard[0].Step != "on" {
		t.Errorf("progress events = %+v, want one for half of the step", heard)
	}
	if err := r.Undo(t.Context()); err != nil || on {
		t.Errorf("undo: %v, on: %v", err, on)
	}
	if _, err := p.Shell(); !errors.Is(err, plan.ErrNoScript) || !strings.Contains(err.Error(), "switch it on") {
		t.Errorf("shell script: %v; want ErrNoScript and the text \"switch it on\"", err)
	}
}
