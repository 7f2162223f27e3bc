// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mutation_test

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/mutation"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// seeds is the maximum number of seeds tried per bug. Most bugs are caught within a few dozen
// seeds. The margin is large because every change to the core changes the scenario that each seed
// produces.
const seeds = 10000

// slowSearch is the number of seeds that take about a second.
const slowSearch = 50

// TestPlantedBugsAreCaught builds the simulation with the planted bugs, and verifies that each bug
// causes a violation of one of its expected rules. The same schedule must pass without the bug, so this
// test also fails if such a bug enters the real code.
func TestPlantedBugsAreCaught(t *testing.T) {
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
			schedules := func(first uint64, n int) []string {
				return []string{"-q", "-workers", "1", "-theme", strconv.Itoa(bug.Theme), "-mode", bug.Mode, "-seed", fmt.Sprint(first), "-seeds", strconv.Itoa(n)}
			}
			args := schedules(max(bug.First, 1), seeds)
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
				t.Fatalf("the bug survived %s; want an error", where)
			}
			if !errors.As(err, &exit) || exit.ExitCode() != 1 {
				t.Fatalf("the simulator ended with %v, want exit status 1:\n%s", err, out)
			}
			broken := regexp.MustCompile(`(seed \d+|play): hatest: at [^:]+: ([^:]+): .*`).FindSubmatch(out)
			if broken == nil || !slices.Contains(bug.Breaks, string(broken[2])) {
				t.Fatalf("want one of %v to break:\n%s", bug.Breaks, out)
			}
			t.Logf("%s", broken[0])
			if bug.Play == "" {
				seed, err := strconv.ParseUint(strings.TrimPrefix(string(broken[1]), "seed "), 10, 64)
				testkit.Must(t, err)
				if seed >= bug.First+slowSearch {
					t.Logf("the search was slow; set First to %d", seed)
				}
				args = schedules(seed, 1)
			}
			if out, err := exec.CommandContext(t.Context(), all, args...).CombinedOutput(); err != nil {
				t.Errorf("hasim %s fails without the planted bug: %v\n%s", strings.Join(args, " "), err, out)
			}
		})
	}
}
