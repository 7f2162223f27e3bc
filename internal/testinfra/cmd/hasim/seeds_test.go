// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestSeeds runs the simulation as users do, without the race detector. Each seed runs in one
// goroutine, so the detector would find nothing and would make the run ten times slower.
func TestSeeds(t *testing.T) {
	longtest.Skip(t, "simulates several thousand fault schedules")
	program := filepath.Join(t.TempDir(), "hasim")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("cannot build hasim: %v: %s", err, out)
	}
	for _, args := range []string{"-seeds 1600", "-seeds 300 -theme 10", "-seeds 300 -theme 11", "-seeds 300 -theme 12"} {
		out, err := exec.CommandContext(t.Context(), program, strings.Fields(args)...).CombinedOutput()
		if text := string(out); err != nil || !strings.HasSuffix(text, "no rule was broken\n") {
			t.Errorf("hasim %s: %v\n%s", args, err, text)
		} else {
			t.Logf("hasim %s: %s", args, text)
		}
	}
}
