// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

// command is the package to build.
const command = "github.com/gausskit/gausskit/internal/testinfra/cmd/gaussdbsim"

// Programs returns the program names under which the simulator's executable is installed.
func Programs() []string {
	return []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "gsql", "gs_encrypt", "pg_controldata", "dssserver", "dsscmd"}
}

// Install builds the programs and installs them in dir/bin. It needs the go command in $PATH, and
// the working directory must be inside this module or one that requires it, which is true for every
// test. If the caller was built with the race detector, so is the server, and races appear as "DATA
// RACE" in its log (pg_log/gaussdb.log).
func Install(ctx context.Context, dir string) error {
	return install(ctx, dir, raceDetector)
}

// InstallPlain is like Install but builds without the race detector. It is for tests that use the
// simulator rather than test it.
func InstallPlain(ctx context.Context, dir string) error { return install(ctx, dir, false) }

// mark is a file next to bin that identifies a simulated installation.
const mark = "simulated"

// IsIn reports whether the installation in dir is a simulated one.
func IsIn(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, mark))
	return err == nil
}

// Imitate creates or replaces an installation in dir that shares the programs of the simulated installation in home.
// The release is a product, a version and a catalog version, as in "openGauss-lite 5.0.3 92862".
func Imitate(dir, home, release string) error {
	bin := filepath.Join(dir, "bin")
	err := errors.Join(os.RemoveAll(bin), os.MkdirAll(bin, 0o755), os.WriteFile(filepath.Join(dir, mark), []byte(release), 0o644))
	for _, name := range Programs() {
		err = errors.Join(err, os.Symlink(filepath.Join(home, "bin", name), filepath.Join(bin, name)))
	}
	return err
}

func install(ctx context.Context, dir string, race bool) error {
	bin := filepath.Join(dir, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, mark), nil, 0o644); err != nil {
		return err
	}
	names := Programs()
	server, tools := names[0], names[1:]
	if race {
		if err := build(ctx, filepath.Join(bin, server), "-race"); err != nil {
			return err
		}
		// Only the server needs the race detector. The tools are short-lived and have almost no
		// goroutines.
		server, tools = tools[0], tools[1:]
	}
	if err := build(ctx, filepath.Join(bin, server)); err != nil {
		return err
	}
	for _, name := range tools {
		if err := os.Symlink(server, filepath.Join(bin, name)); err != nil && !errors.Is(err, os.ErrExist) {
			return err
		}
	}
	return nil
}

func build(ctx context.Context, to string, flags ...string) error {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-o", to}, flags, []string{command})...)
	cmd.Stderr = &stderr
	if err := reuse.Create(ctx, fmt.Sprint(command, flags), to, cmd.Run); err != nil {
		return fmt.Errorf("gaussdbsim: build: %w: %s", err, stderr.Bytes())
	}
	return nil
}
