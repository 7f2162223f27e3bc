// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package reuse

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/version"
)

// DownloadModules fills the module cache for a build of the command, from this tree and from each release in its
// Git history. A test calls it before it leaves the machine's network, because the test's own program needs fewer modules.
func DownloadModules(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "modules")
	if err != nil {
		return fmt.Errorf("reuse: download modules: %w", err)
	}
	defer os.RemoveAll(dir)
	return Create(ctx, "modules", filepath.Join(dir, "done"), func() error {
		if err := downloadAll(ctx, dir); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, "done"), nil, 0o600)
	})
}

func downloadAll(ctx context.Context, scratch string) error {
	dir, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/gausskit/gausskit").Output()
	if err != nil {
		return fmt.Errorf("reuse: find the root module: %w", err)
	}
	root := strings.TrimSpace(string(dir))
	if out, err := exec.CommandContext(ctx, "go", "-C", root, "mod", "download").CombinedOutput(); err != nil {
		return fmt.Errorf("reuse: download the modules of %s: %w: %s", root, err, out)
	}
	for _, release := range version.Releases() {
		if exec.CommandContext(ctx, "git", "-C", root, "cat-file", "-e", release.Commit+"^{commit}").Run() != nil {
			continue // a test that needs this release reports the missing history
		}
		// Releases are built in a workspace, which reads more go.mod files than a module alone.
		const script = `mkdir "$2"; git archive "$1" go.mod go.sum | tar -x -C "$2"; cd "$2"; go work init .; go mod download`
		workspace := filepath.Join(scratch, release.Version)
		cmd := exec.CommandContext(ctx, "sh", "-ec", script, "sh", release.Commit, workspace)
		cmd.Dir, cmd.Env = root, append(os.Environ(), "GOWORK="+filepath.Join(workspace, "go.work"))
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("reuse: download the modules of release %s: %w: %s", release.Version, err, out)
		}
	}
	return nil
}
