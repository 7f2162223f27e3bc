// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcfstub

import (
	"context"
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

//go:embed csrc
var sources embed.FS // read-only

// Build compiles the library into dir and returns its path. The flags, such as "-fsanitize=address",
// are passed to the compiler. The error is cc.ErrMissing if no compiler is installed.
func Build(ctx context.Context, dir string, flags ...string) (string, error) {
	path := filepath.Join(dir, "libdcf.so")
	flags = append([]string{"-fvisibility=hidden", "-shared", "-fPIC", "-pthread"}, flags...)
	return path, compile(ctx, dir, path, func(name string) bool { return name != "bench.c" }, flags...)
}

// BuildOld compiles the library's first version, without dcf_universal_write and other later
// additions.
func BuildOld(ctx context.Context, dir string, flags ...string) (string, error) {
	path := filepath.Join(dir, "libdcf-old.so")
	flags = append([]string{"-DSTUB_OLD", "-fvisibility=hidden", "-shared", "-fPIC", "-pthread"}, flags...)
	return path, compile(ctx, dir, path, func(name string) bool { return name != "bench.c" }, flags...)
}

// BuildBench compiles a benchmark program that writes entries from C; see bench.c.
func BuildBench(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "dcfbench")
	return path, compile(ctx, dir, path, func(name string) bool { return name == "bench.c" }, "-pthread", "-ldl")
}

// compile writes all source files to dir, and compiles the selected ones into the file out.
func compile(ctx context.Context, dir, out string, wanted func(string) bool, flags ...string) error {
	entries, err := sources.ReadDir("csrc")
	if err != nil {
		return fmt.Errorf("dcfstub: %w", err)
	}
	args := []string{"-o", out}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		text, err := sources.ReadFile("csrc/" + e.Name())
		if err == nil {
			err = os.WriteFile(path, text, 0o600)
		}
		if err != nil {
			return fmt.Errorf("dcfstub: %w", err)
		}
		if strings.HasSuffix(path, ".c") && wanted(e.Name()) {
			args = append(args, path)
		}
	}
	return cc.Compile(ctx, append(args, flags...)...)
}
