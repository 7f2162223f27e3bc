// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package reuse lets the test processes of one run share what is slow to create, such as programs
// and empty databases.
package reuse

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/filelock"
)

// Variable is the environment variable with the directory that the processes share. The command
// longtests sets it to a new directory for each run, so nothing in it is outdated.
const Variable = "GAUSSKIT_TEST_SHARED"

// Create provides a file or directory at path. The first caller with a key runs create, which must
// write to path. Later callers receive a copy with the same owner and mode. Without [Variable], every
// caller runs create.
func Create(ctx context.Context, key, path string, create func() error) error {
	dir := os.Getenv(Variable)
	if dir == "" {
		return create()
	}
	kept := filepath.Join(dir, fmt.Sprintf("%x", sha256.Sum256([]byte(key))))
	lock, err := os.Create(kept + ".lock")
	if err != nil {
		return fmt.Errorf("reuse: lock %s: %w", key, err)
	}
	defer lock.Close()
	if err := filelock.Wait(ctx, lock); err != nil {
		return fmt.Errorf("reuse: lock %s: %w", key, err)
	}
	if _, err := os.Stat(kept); err == nil {
		return copyAll(ctx, kept, path)
	}
	if err := create(); err != nil {
		return err
	}
	if err := os.RemoveAll(kept + ".part"); err != nil {
		return err
	}
	if err := copyAll(ctx, path, kept+".part"); err != nil {
		return err
	}
	return os.Rename(kept+".part", kept)
}

// copyAll copies in another process. If this one wrote a program, a concurrent fork could inherit
// the open file, and starting the program would fail with ETXTBSY.
func copyAll(ctx context.Context, from, to string) error {
	if out, err := exec.CommandContext(ctx, "cp", "-af", from, to).CombinedOutput(); err != nil {
		return fmt.Errorf("reuse: copy %s to %s: %w: %s", from, to, err, out)
	}
	return nil
}
