// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// versioned returns a plan in which every description except the name is the given text.
func versioned(version, text string) plan.Plan {
	p := described(text)
	p.Name, p.Version = "copy a to b", version
	p.Steps[0].Do = append(p.Steps[0].Do, plan.Run{Args: []string{"true"}})
	return p
}

func runWith(t *testing.T, p plan.Plan, store plan.Store) error {
	yes := func(context.Context, string) (bool, error) { return true, nil }
	return (&plan.Runner{Plan: p, Exec: plan.Local{}, Store: store, Confirm: yes}).Run(t.Context())
}

func TestWhichPlansResumeSavedProgress(t *testing.T) {
	changed := func(change func(*plan.Plan)) plan.Plan {
		p := versioned("2", "new")
		change(&p)
		return p
	}
	for _, c := range []struct {
		name        string
		saved, next plan.Plan
		want        error
	}{
		{"reworded by another version", versioned("1", "old"), versioned("2", "new"), nil},
		{"other description in the same version", versioned("1", "old"), versioned("1", "new"), plan.ErrOtherPlan},
		{"saved without a version", versioned("", "old"), versioned("2", "old"), nil},
		{"resumed without a version", versioned("1", "old"), versioned("", "old"), nil},
		{"reworded, and saved without a version", versioned("", "old"), versioned("2", "new"), plan.ErrOtherPlan},
		{"reworded, and resumed without a version", versioned("1", "old"), versioned("", "new"), plan.ErrOtherPlan},
		{"other name", versioned("1", "old"), changed(func(p *plan.Plan) { p.Name = "copy b to a" }), plan.ErrOtherPlan},
		{"other step", versioned("1", "old"), changed(func(p *plan.Plan) { p.Steps[0].Name = "other" }), plan.ErrOtherPlan},
		{"other host", versioned("1", "old"), changed(func(p *plan.Plan) { p.Steps[0].Host = "other" }), plan.ErrOtherPlan},
		{"other command", versioned("1", "old"), changed(func(p *plan.Plan) { p.Steps[0].Do[2] = plan.Run{Args: []string{"false"}} }), plan.ErrOtherPlan},
		{"fewer checks", versioned("1", "old"), changed(func(p *plan.Plan) { p.Steps[0].Before = nil }), plan.ErrOtherPlan},
	} {
		store := new(plan.MemoryStore)
		if err := runWith(t, c.saved, store); err != nil {
			t.Fatalf("%s: first run: %v", c.name, err)
		}
		if err := runWith(t, c.next, store); !errors.Is(err, c.want) {
			t.Errorf("%s: second run = %v, want %v", c.name, err, c.want)
		}
	}
}

// TestOutlineIsStable pins a stored format: progress with this outline exists on users' machines.
func TestOutlineIsStable(t *testing.T) {
	p := versioned("2", "text")
	p.Steps = append(p.Steps, plan.Step{
		Name: "all kinds", Host: "h", Env: []string{"A=b"}, Again: plan.AgainAsk, Together: true,
		Do:    []plan.Op{plan.Dir{Path: "/d", Perm: 0o700}, plan.File{Path: "/f", Perm: 0o600, Text: "x\n"}, plan.Edit{Path: "/e", Shell: "cat"}, plan.Start{Args: []string{"s"}, Log: "/l"}},
		After: []plan.Check{{Look: plan.Exists{Path: "/f"}}, {Look: plan.Missing{Path: "/m"}}, {Look: plan.Prints{Args: []string{"p"}, Has: []string{"h"}}}},
	})
	if saved := (plan.Progress{Fingerprint: "other", Version: "1", Outline: "6aa11efb25687e1b"}); !saved.BelongsTo(p) {
		t.Errorf("the plan no longer has the outline %s", saved.Outline)
	}
}
