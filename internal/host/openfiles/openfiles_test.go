// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package openfiles

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestChildGetsTheHardLimit(t *testing.T) {
	const inner = "GAUSSKIT_TEST_LOW_LIMIT"
	if os.Getenv(inner) == "" { // Go reads the inherited limit when the process starts
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", `ulimit -Sn 100; ulimit -Hn 500; exec "$@"`, "sh", os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), inner+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("with a low limit: %v\n%s", err, out)
		}
		return
	}
	childHas := func(want string) {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "ulimit -Sn").Output()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("a child's limit is %q, %v; want %s", got, err, want)
		}
	}
	childHas("100")
	if err := Raise(); err != nil {
		t.Fatal(err)
	}
	childHas("500")
}
