// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmstub

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

//go:embed csrc/client.c
var source []byte // read-only

// Build compiles the library into dir and returns its path. flags are passed to the compiler. The
// error is cc.ErrMissing if no compiler is installed.
func Build(ctx context.Context, dir string, flags ...string) (string, error) {
	c, path := filepath.Join(dir, "client.c"), filepath.Join(dir, "libclient.so")
	if err := os.WriteFile(c, source, 0o600); err != nil {
		return "", fmt.Errorf("cmstub: %w", err)
	}
	args := []string{"-shared", "-fPIC", "-fvisibility=hidden", "-pthread", "-o", path}
	return path, cc.Compile(ctx, append(append(args, flags...), c)...)
}
