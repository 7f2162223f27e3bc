// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/mutation"
)

const root = "../../.."

// seeds is the maximum number of seeds tried per bug. Most bugs are caught within a few dozen
// seeds. The margin is large because every change to the core changes the scenario that each seed
// produces.
const seeds = 10000

// slowSearch is the number of seeds that take about a second.
const slowSearch = 50

// TestPlantedBugsAreCaught builds the simulation with the planted bugs, and verifies that each bug
// causes a violation of one of its expected rules. "make sim" and the tests of ha/hatest show that
// no rule is violated when no bug is active.
func TestPlantedBugsAreCaught(t *testing.T) {
	longtest.Skip(t, "runs the simulator once for each planted bug")
	const pkg = "./internal/testinfra/cmd/hasim"
	bugs := mutation.Bugs()
	all := filepath.Join(t.TempDir(), "hasim")
	alone, err := mutation.BuildTogether(t.Context(), root, t.TempDir(), pkg, all, bugs)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d of %d bugs need a build of their own", len(alone), len(bugs))
	for i, bug := range bugs {
		t.Run(bug.Name, func(t *testing.T) {
			t.Parallel()
			program := all
			if slices.Contains(alone, i) {
				program = filepath.Join(t.TempDir(), "hasim")
				if err := bug.Build(t.Context(), root, t.TempDir(), pkg, program); err != nil {
					t.Fatal(err)
				}
			}
			args := []string{"-q", "-workers", "1", "-theme", strconv.Itoa(bug.Theme), "-mode", bug.Mode,
				"-seed", strconv.FormatUint(max(bug.First, 1), 10), "-seeds", strconv.Itoa(seeds)}
			where := fmt.Sprintf("%d seeds from %d on", seeds, max(bug.First, 1))
			if bug.Play != "" {
				where = filepath.Join(root, "ha/hatest/testdata", bug.Play+".txt")
				args = []string{"-q", "-play", where}
			}
			cmd := exec.CommandContext(t.Context(), program, args...)
			cmd.Env = append(cmd.Environ(), mutation.Planted+"="+strconv.Itoa(i+1))
			out, err := cmd.CombinedOutput()
			var exit *exec.ExitError
			if err == nil {
				t.Fatalf("the bug survived %s", where)
			}
			if !errors.As(err, &exit) || exit.ExitCode() != 1 {
				t.Fatalf("the simulator ended with %v, want exit status 1:\n%s", err, out)
			}
			broken := regexp.MustCompile(`(seed \d+|play): hatest: at [^:]+: ([^:]+): .*`).FindSubmatch(out)
			if broken == nil || !slices.Contains(bug.Breaks, string(broken[2])) {
				t.Fatalf("want one of %v to break:\n%s", bug.Breaks, out)
			}
			t.Logf("%s", broken[0])
			if seed, err := strconv.ParseUint(strings.TrimPrefix(string(broken[1]), "seed "), 10, 64); err == nil && seed >= bug.First+slowSearch {
				t.Logf("the search was slow; set First to %d", seed)
			}
		})
	}
}

// TestPlantedBugsMatchTheSources is a quick check that the planted bugs still match the sources.
func TestPlantedBugsMatchTheSources(t *testing.T) {
	rules := hatest.Rules()
	for _, bug := range mutation.Bugs() {
		for _, code := range bug.Breaks {
			if !slices.ContainsFunc(rules, func(r hatest.Rule) bool { return r.Code == code }) {
				t.Errorf("%s: breaks %q, which is no rule", bug.Name, code)
			}
		}
		for _, e := range bug.Edits {
			source, err := os.ReadFile(filepath.Join(root, e.File))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := e.Apply(string(source)); err != nil {
				t.Errorf("the bug %q does not apply to %s: %v", bug.Name, e.File, err)
			}
		}
	}
}

func TestApplyRequiresAUniqueMatch(t *testing.T) {
	e := mutation.Edit{File: "f.go", Old: "a", New: "b"}
	for source, want := range map[string]bool{"": false, "a": true, "xax": true, "aa": false} {
		got, err := e.Apply(source)
		if (err == nil) != want {
			t.Errorf("Apply(%q) = %q, %v; want success: %v", source, got, err, want)
		}
	}
}
