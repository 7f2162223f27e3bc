// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package reuse

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// DownloadModules fills the module cache for a build of the command. A test calls it before it leaves
// the machine's network, because the test's own program needs fewer modules.
func DownloadModules(ctx context.Context) error {
	dir, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/gausskit/gausskit").Output()
	if err != nil {
		return fmt.Errorf("reuse: find the root module: %w", err)
	}
	root := strings.TrimSpace(string(dir))
	if out, err := exec.CommandContext(ctx, "go", "-C", root, "mod", "download").CombinedOutput(); err != nil {
		return fmt.Errorf("reuse: download the modules of %s: %w: %s", root, err, out)
	}
	return nil
}
