// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package plan_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// TestSSHTimeoutsAndEnvironment replaces ssh with a script. The script prints its arguments, sets
// PATH as a login profile would, and runs the command.
func TestSSHTimeoutsAndEnvironment(t *testing.T) {
	ssh := filepath.Join(t.TempDir(), "ssh")
	const script = "#!/bin/sh\necho \"$@\" >&2\nfor last; do :; done\nPATH='/my tools:/usr/bin:/bin' exec sh -c \"$last\"\n"
	if err := os.WriteFile(ssh, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	exec := plan.SSH{Path: ssh, Options: []string{"-o", "ConnectTimeout=3"}, Extend: []string{"PATH", "LIBS"}}
	r, err := exec.Run(t.Context(), "host", plan.Command{Args: []string{"printenv", "PATH", "LIBS"}, Env: []string{"PATH=/app/$bin", "LIBS=/app/lib"}})
	if want := "/app/$bin:/my tools:/usr/bin:/bin\n/app/lib\n"; err != nil || string(r.Stdout) != want {
		t.Errorf("got %q, %v, want %q", r.Stdout, err, want)
	}
	if args := string(r.Stderr); !strings.Contains(args, "ConnectTimeout=3 -o ConnectTimeout=10 -o ServerAliveInterval=5") {
		t.Errorf("the arguments are %s", args)
	}
}
