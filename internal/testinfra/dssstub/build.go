// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"context"
	"embed"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

//go:embed csrc
var sources embed.FS // read-only

// Files holds the paths of the files that Build created.
type Files struct {
	Library string // path of libdssapi.so
	Server  string // path of the server executable
}

// Build compiles the library and the server into dir. Any flags, such as "-fsanitize=address", are
// passed to the compiler. The error is cc.ErrMissing if no compiler is installed.
func Build(ctx context.Context, dir string, flags ...string) (Files, error) {
	f := Files{Library: filepath.Join(dir, "libdssapi.so"), Server: filepath.Join(dir, "dssstub")}
	err := compile(ctx, dir, f.Library, "api.c", append([]string{"-fvisibility=hidden", "-shared", "-fPIC", "-pthread"}, flags...)...)
	if err == nil {
		err = compile(ctx, dir, f.Server, "server.c")
	}
	return f, err
}

// BuildOld compiles the library of an older version, without dss_fallocate.
func BuildOld(ctx context.Context, dir string, flags ...string) (string, error) {
	path := filepath.Join(dir, "libdssapi-old.so")
	flags = append([]string{"-DSTUB_OLD", "-fvisibility=hidden", "-shared", "-fPIC", "-pthread"}, flags...)
	return path, compile(ctx, dir, path, "api.c", flags...)
}

// BuildBench compiles a benchmark program that calls the library directly from C; see bench.c.
func BuildBench(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "dssbench")
	return path, compile(ctx, dir, path, "bench.c", "-ldl")
}

// BuildManners compiles the program that demonstrates the library's quirks; see manners.c.
func BuildManners(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "dssmanners")
	return path, compile(ctx, dir, path, "manners.c", "-ldl")
}

// compile writes a source file to dir and compiles it into the file out.
func compile(ctx context.Context, dir, out, source string, flags ...string) error {
	for _, name := range []string{"stub.h", source} {
		text, err := sources.ReadFile("csrc/" + name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o600)
		}
		if err != nil {
			return fmt.Errorf("dssstub: %w", err)
		}
	}
	return cc.Compile(ctx, append([]string{"-o", out, filepath.Join(dir, source)}, flags...)...)
}
