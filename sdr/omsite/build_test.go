// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

func TestStateOfABuild(t *testing.T) {
	for _, c := range []struct{ name, kill, want string }{
		{"running", "true", "running"},
		{"killed", "false", ""},
		{"finishes during the query", `echo 0 >"$job.exit"; false`, "0"},
	} {
		script := `job=$1; echo $$ >"$job.pid"; kill() { ` + c.kill + "; }\n" + scripts.AskJob
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", filepath.Join(t.TempDir(), "build")).CombinedOutput()
		if got := strings.TrimSpace(string(out)); got != c.want || err != nil {
			t.Errorf("%s: state = %q, %v, want %q", c.name, got, err, c.want)
		}
	}
}
