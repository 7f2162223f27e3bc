// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// TestConsentShowsTheFacts verifies that the result of Consent.Facts appears in the prompt but does
// not change the plan. It also verifies that the completion of a plan is recorded.
func TestConsentShowsTheFacts(t *testing.T) {
	lost := "1 MB would be lost"
	p := plan.Plan{Name: "give up", Steps: []plan.Step{
		{Name: "consent", Do: []plan.Op{plan.Consent{Question: "go on?", Facts: func(context.Context) (string, error) { return lost, nil }}}},
		{Name: "end", Do: []plan.Op{plan.Call{What: "end it", Do: func(context.Context, func(plan.Advance)) error { return nil }}}},
	}}
	fingerprint := p.Fingerprint()
	var store plan.MemoryStore
	asked, yes := "", false
	r := plan.Runner{Plan: p, Exec: plan.Local{}, Store: &store, Confirm: func(_ context.Context, q string) (bool, error) {
		asked = q
		return yes, nil
	}}
	if err := r.Run(t.Context()); !errors.Is(err, plan.ErrRefused) || asked != "1 MB would be lost. go on?" {
		t.Fatalf("Run = %v after asking %q, want ErrRefused after a question about 1 MB", err, asked)
	}
	none := plan.Consent{Question: "?", Facts: func(context.Context) (string, error) { return "", plan.ErrNeedless }}
	silent := plan.Runner{Plan: plan.Plan{Name: "no need", Steps: []plan.Step{{Name: "ask", Do: []plan.Op{none}}}}, Exec: plan.Local{}, Store: new(plan.MemoryStore)}
	if err := silent.Run(t.Context()); err != nil {
		t.Errorf("nothing to ask: %v; want no error", err)
	}
	yes, lost = true, "2 MB would be lost"
	if err := r.Run(t.Context()); err != nil || asked != "2 MB would be lost. go on?" || p.Fingerprint() != fingerprint {
		t.Fatalf("Run = %v after asking %q, want nil after a question about 2 MB, and the same fingerprint", err, asked)
	}
	done, err := store.Load(t.Context())
	if err != nil || !done.Ended || done.Saved != 4 {
		t.Errorf("progress = %+v, %v; want it ended after 4 saves", done, err)
	}
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if done, err = store.Load(t.Context()); err != nil || done.Ended || len(done.Steps) != 0 {
		t.Errorf("taken back: %+v: %v", done, err)
	}
	if _, err := p.Shell(); !errors.Is(err, plan.ErrNoScript) {
		t.Errorf("shell script: %v; want ErrNoScript", err)
	}
}

// TestIrreversibleStepKeepsThePlanResumable covers a step that can no longer be undone. The step
// must keep its state, and the plan must remain resumable.
func TestIrreversibleStepKeepsThePlanResumable(t *testing.T) {
	done, calls := false, 0
	set := func(context.Context, func(plan.Advance)) error { done, calls = true, calls+1; return nil }
	p := plan.Plan{Name: "over the edge", Steps: []plan.Step{
		{
			Name: "jump", Do: []plan.Op{plan.Call{What: "jump", Do: set}},
			After: []plan.Check{{What: "in the air", Look: plan.Holds{What: "where one is", Ask: func(context.Context) (string, error) {
				if !done {
					return "on the ground", nil
				}
				return "", nil
			}}}},
			Undo: []plan.Op{plan.Call{What: "jump back", Do: func(context.Context, func(plan.Advance)) error { return plan.ErrNoWayBack }}},
		},
		{Name: "land", Do: []plan.Op{plan.Ask{Question: "is there ground?"}}},
	}}
	yes := false
	r := plan.Runner{Plan: p, Exec: plan.Local{}, Store: new(plan.MemoryStore), Confirm: func(context.Context, string) (bool, error) { return yes, nil }}
	if err := r.Run(t.Context()); !errors.Is(err, plan.ErrRefused) {
		t.Fatal(err)
	}
	for range 2 {
		if err := r.Undo(t.Context()); !errors.Is(err, plan.ErrNoWayBack) {
			t.Errorf("Undo = %v, want ErrNoWayBack", err)
		}
	}
	yes = true
	if err := r.Run(t.Context()); err != nil || calls != 1 {
		t.Errorf("went on: %v, done %d times", err, calls)
	}
}
