// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// described returns a plan in which every kind of description contains the given text.
func described(text string, reworded ...plan.Rewording) plan.Plan {
	do := func(context.Context, func(plan.Advance)) error { return nil }
	holds := func(context.Context) (string, error) { return "", nil }
	return plan.Plan{Name: text, Notes: []string{text}, Reworded: reworded, Steps: []plan.Step{{
		Name: "step", Why: text, Reworded: reworded,
		Before: []plan.Check{{What: text, Look: plan.Holds{What: text, Ask: holds}}},
		Do:     []plan.Op{plan.Ask{Question: text}, plan.Call{What: text, Do: do}},
		Undo:   []plan.Op{plan.Call{What: text, Do: do}},
	}}}
}

func TestRewordingKeepsTheFingerprint(t *testing.T) {
	for _, c := range []struct {
		now, released string
		plan.Rewording
	}{
		{"wait until it exists", "wait until it is there", plan.Rewording{Text: " exists", Released: " is there"}},
		{"make a follow b now", "let a follow b now", plan.Rewording{Text: "make %s follow", Released: "let %s follow"}},
		{"resume writes on a", "let a accept writes", plan.Rewording{Text: "resume writes on %s", Released: "let %s accept writes"}},
		{"no match", "no match", plan.Rewording{Text: "no %s other", Released: "some %s thing"}},
	} {
		p := described(c.now, c.Rewording)
		if err := p.Check(); err != nil {
			t.Error(err)
		}
		if p.Fingerprint() != described(c.released).Fingerprint() {
			t.Errorf("%q does not have the fingerprint of %q", c.now, c.released)
		}
		if p.String() != described(c.now).String() {
			t.Errorf("the printed plan does not have the current wording:\n%s", p)
		}
	}
}

func TestRewordingHidesNoChangeOfWork(t *testing.T) {
	r := plan.Rewording{Text: "resume writes on %s", Released: "let %s accept writes"}
	if described("resume writes on a", r).Fingerprint() == described("resume writes on b", r).Fingerprint() {
		t.Error("plans for different clusters have the same fingerprint")
	}
	run := func(arg string) string {
		return plan.Plan{Name: "p", Steps: []plan.Step{{
			Name: "step", Do: []plan.Op{plan.Run{Args: []string{"rm", arg}}}, Reworded: []plan.Rewording{{Text: "new", Released: "old"}},
		}}}.Fingerprint()
	}
	if run("new") == run("old") {
		t.Error("a rewording was applied to a command")
	}
}

func TestInvalidRewordingIsRejected(t *testing.T) {
	for _, r := range []plan.Rewording{{}, {Text: "%s", Released: "%s"}, {Text: "a %s", Released: "b"}} {
		p := described("a b", r)
		if err := p.Check(); !errors.Is(err, plan.ErrInvalid) || strings.Count(err.Error(), "Reworded") != 2 {
			t.Errorf("%+v: got %v, want an error for the plan and one for its step", r, err)
		}
		if p.Fingerprint() != described("a b").Fingerprint() {
			t.Errorf("%+v was applied", r)
		}
	}
}
