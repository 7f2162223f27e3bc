// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

// build builds the test programs, and returns the tests that have one. It reports the others as failed.
func (r *runner) build(ctx context.Context, tests []test) (built []test) {
	r.programs = map[*suite]string{}
	messages := map[*suite]string{}
	for i, group := range buildGroups(tests) {
		dir := filepath.Join(r.scratch, fmt.Sprint(i))
		cmd := exec.CommandContext(ctx, "go", "test", "-c", "-tags=long", "-vet=off", "-ldflags=-s -w", "-o", dir+"/")
		cmd.Dir, cmd.WaitDelay = filepath.Join(r.root, group[0].module), time.Second
		cmd.Env = append(cmd.Environ(), reuse.Workspace(r.root, group[0].module))
		for _, s := range group {
			cmd.Args = append(cmd.Args, "./"+strings.TrimLeft(strings.TrimPrefix(s.dir, s.module), "/"))
			r.programs[s] = filepath.Join(dir, s.program())
		}
		output, err := cmd.CombinedOutput()
		for _, s := range group {
			messages[s] = fmt.Sprintf("%sbuild the tests: %v", output, err)
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	for _, t := range tests {
		if _, err := os.Stat(r.programs[t.suite]); err == nil {
			built = append(built, t)
		} else if message, ok := messages[t.suite]; ok {
			r.report.fail(test{suite: t.suite, name: "build"}, 0, strings.Split(message, "\n"))
			delete(messages, t.suite)
		}
	}
	return built
}

// program returns the name that go gives to the test program.
func (s *suite) program() string { return path.Base(path.Join(rootModule, s.dir)) + ".test" }

// buildGroups groups the suites that one go command can build: they are in the same module, and
// their programs have different names.
func buildGroups(tests []test) (groups [][]*suite) {
	seen := map[*suite]bool{}
	for _, t := range tests {
		if seen[t.suite] {
			continue
		}
		seen[t.suite] = true
		conflicts := func(s *suite) bool { return s.module != t.module || s.program() == t.program() }
		if i := slices.IndexFunc(groups, func(g []*suite) bool { return !slices.ContainsFunc(g, conflicts) }); i >= 0 {
			groups[i] = append(groups[i], t.suite)
		} else {
			groups = append(groups, []*suite{t.suite})
		}
	}
	return groups
}
