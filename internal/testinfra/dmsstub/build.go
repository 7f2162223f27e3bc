// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dmsstub

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

//go:embed csrc/dms.c
var source []byte // read-only

// Version selects which version of libdms the fake library imitates.
type Version struct {
	Number int  // 0 means 179
	Sizes  int  // offset of the size fields in the DMS profile struct (default: 1480, as in 7.0.0-RC2)
	Old    bool // omit the function that estimates memory usage
	Fails  bool // make the memory estimation function return an error
}

// Build compiles the library into dir and returns its path. The directory must not already contain
// the library. Any flags, such as "-fsanitize=address", are passed to the compiler. The error is
// cc.ErrMissing if no compiler is installed.
func Build(ctx context.Context, dir string, v Version, flags ...string) (string, error) {
	c, path := filepath.Join(dir, "dms.c"), filepath.Join(dir, "libdms.so")
	if err := os.WriteFile(c, source, 0o600); err != nil {
		return "", fmt.Errorf("dmsstub: %w", err)
	}
	args := []string{"-shared", "-fPIC", "-fvisibility=hidden", "-fno-builtin", "-o", path}
	if v.Number != 0 {
		args = append(args, fmt.Sprintf("-DSTUB_VERSION=%d", v.Number))
	}
	if v.Sizes != 0 {
		args = append(args, fmt.Sprintf("-DSTUB_SIZES=%d", v.Sizes))
	}
	if v.Old {
		args = append(args, "-DSTUB_OLD")
	}
	if v.Fails {
		args = append(args, "-DSTUB_FAILS")
	}
	return path, cc.Compile(ctx, append(append(args, flags...), c)...)
}
