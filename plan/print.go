// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"strings"
)

// String prints the plan in a stable, human-readable form: every step with all its checks and
// operations, including file contents.
func (p Plan) String() string { return p.print(false) }

// print returns the plan's text. If the argument is true, descriptions appear in their originally
// released wording instead of the current one; see [Rewording].
func (p Plan) print(released bool) string {
	choose := func(reworded []Rewording) wording {
		if released {
			return reworded
		}
		return nil
	}
	var b strings.Builder
	w := choose(p.Reworded)
	fmt.Fprintf(&b, "plan: %s\n", w.of(p.Name))
	for _, n := range p.Notes {
		fmt.Fprintf(&b, "note: %s\n", w.of(n))
	}
	shown := map[string]int{} // maps each environment to the first step that prints it
	for i, s := range p.Steps {
		w := choose(s.Reworded)
		fmt.Fprintf(&b, "\n%d. %s", i+1, s.Name)
		if s.Host != "" {
			fmt.Fprintf(&b, " (on %s)", s.Host)
		}
		b.WriteString("\n")
		if s.Why != "" {
			fmt.Fprintf(&b, "   why:    %s\n", w.of(s.Why))
		}
		printEnv(&b, s.Env, i+1, shown)
		printChecks(&b, w, "before", s.Before)
		printOps(&b, w, "do", s.Do)
		printChecks(&b, w, "after", s.After)
		printOps(&b, w, "undo", s.Undo)
		if s.Together {
			b.WriteString("   with:   the step before\n")
		}
		if s.Again != AgainRepeat {
			fmt.Fprintf(&b, "   again:  %s\n", s.Again)
		}
	}
	return b.String()
}

// printEnv prints a step's environment. Most steps on a host share one environment, so it is
// printed in full only once, and later steps refer to the step where it first appeared.
func printEnv(b *strings.Builder, env []string, step int, shown map[string]int) {
	key := strings.Join(env, "\x00")
	if first, ok := shown[key]; ok && len(env) > 1 {
		fmt.Fprintf(b, "   env:    as in step %d\n", first)
		return
	}
	shown[key] = step
	for _, e := range env {
		fmt.Fprintf(b, "   env:    %s\n", e)
	}
}

func printChecks(b *strings.Builder, w wording, label string, list []Check) {
	for _, c := range list {
		fmt.Fprintf(b, "   %-7s %s [%s]", label+":", w.of(c.What), w.describe(c.Look))
		if c.Within > 0 {
			fmt.Fprintf(b, " within %s", c.Within)
		}
		b.WriteString("\n")
	}
}

func printOps(b *strings.Builder, w wording, label string, list []Op) {
	for _, op := range list {
		fmt.Fprintf(b, "   %-7s %s\n", label+":", strings.ReplaceAll(w.describe(op), "\n", `\n`))
		switch op := op.(type) {
		case File:
			indent(b, op.Text)
		case Edit:
			indent(b, op.Shell)
		}
	}
}

func indent(b *strings.Builder, text string) {
	for line := range strings.Lines(text) {
		b.WriteString("             | " + strings.TrimRight(line, "\n") + "\n")
	}
}
