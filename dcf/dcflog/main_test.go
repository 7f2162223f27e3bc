// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/dcfstub"
)

// site is the test environment: the stub, or the real library named by GAUSSKIT_LIBDCF. A loaded
// library can run only one node per process, so each node gets its own copy.
type site struct {
	skip string
	dir  string // directory for the copies of the library
	path string
	real bool
}

var shared site

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if os.Getenv(envNode) != "" {
		return serve()
	}
	if !clib.Enabled {
		shared.skip = "built without cgo"
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "dcf")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	shared.dir = dir
	if shared.path = os.Getenv("GAUSSKIT_LIBDCF"); shared.path != "" {
		shared.real = true
		return m.Run()
	}
	shared.path, err = dcfstub.Build(context.Background(), dir, compilerFlags()...)
	switch {
	case errors.Is(err, cc.ErrMissing):
		shared.skip = err.Error()
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// compilerFlags returns the extra flags for building the stub, such as those of the address sanitizer.
func compilerFlags() []string { return strings.Fields(os.Getenv("GAUSSKIT_STUB_CFLAGS")) }

// library returns the path of a node's copy of the library.
func library(t testing.TB, id int) string {
	t.Helper()
	if shared.skip != "" {
		t.Skip(shared.skip)
	}
	path := filepath.Join(shared.dir, fmt.Sprintf("libdcf-%d.so", id))
	if _, err := os.Stat(path); err == nil {
		return path
	}
	text, err := os.ReadFile(shared.path)
	if err == nil {
		err = os.WriteFile(path, text, 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}
