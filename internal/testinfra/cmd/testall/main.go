// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command testall runs "go test -json" in every module of the repository and prints a summary: the
// result line of each package, the full output of each failed test, and finally the skipped tests
// with their reasons.
//
// Usage, in the root of the repository:
//
//	go run ./internal/testinfra/cmd/testall [-passed FILE] [flags for go test]
//
// With -passed, it writes the tests that have passed in full to FILE, so that the command longtests
// can run all others. Each line has an import path and a test.
//
// The module in tools is skipped, because it only pins the linter. With -short, so are the operator
// and the end-to-end suites of the module test, which take minutes to build and have few short tests.
// The command longtests runs those. The exit status is 0 if everything passed, 1 if a test or build
// failed, and 2 if go could not be run.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	code, err := run(ctx, ".", os.Args[1:], os.Stdout, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, "testall:", err)
	}
	os.Exit(code)
}

// run tests all modules below root, one after the other, and writes the report
// to stdout. It returns the exit status.
func run(ctx context.Context, root string, flags []string, stdout, stderr io.Writer) (int, error) {
	modules, err := findModules(root)
	if err != nil {
		return 2, err
	}
	if slices.Contains(flags, "-short") {
		modules = slices.DeleteFunc(modules, func(dir string) bool { return dir == "operator" })
	}
	var listFile string
	if len(flags) >= 2 && flags[0] == "-passed" {
		listFile, flags = flags[1], flags[2:]
	}
	shared, err := os.MkdirTemp(reuse.TempDir(), "gk")
	if err != nil {
		return 2, err
	}
	defer os.RemoveAll(shared)
	env := []string{reuse.Variable + "=" + shared, "TMPDIR=" + reuse.TempDir()}
	start := time.Now()
	rep := newReport(stdout)
	failed := 0
	for _, dir := range modules {
		if len(modules) > 1 {
			fmt.Fprintf(stdout, "== module %s\n", dir)
		}
		packages := []string{"./..."}
		if dir == "test" && slices.Contains(flags, "-short") {
			packages = []string{"./cmhosts", "./etcdtest", "./testbed"}
		}
		if err := testModule(ctx, filepath.Join(root, dir), slices.Concat(flags, packages), append(env, reuse.Workspace(root, dir)), rep, stderr); err != nil {
			var exit *exec.ExitError
			if !errors.As(err, &exit) {
				return 2, fmt.Errorf("module %s: %w", dir, err)
			}
			failed++
		}
	}
	rep.summary(time.Since(start))
	if listFile != "" {
		if err := os.WriteFile(listFile, rep.complete, 0o644); err != nil {
			return 2, fmt.Errorf("list the passed tests: %w", err)
		}
	}
	if failed > 0 || rep.failed() {
		return 1, nil
	}
	return 0, nil
}

// findModules returns the directories below root that contain a go.mod, root first. It skips tools,
// testdata and hidden directories.
func findModules(root string) ([]string, error) {
	var modules []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		if d.IsDir() {
			if rel != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" || rel == "tools" || rel == "bin") {
				return filepath.SkipDir
			}
			return nil
		}
		if d.Name() == "go.mod" {
			modules = append(modules, filepath.Dir(rel))
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("find modules: %w", err)
	}
	if len(modules) == 0 {
		return nil, fmt.Errorf("find modules: no go.mod below %s", root)
	}
	sort.Strings(modules) // "." sorts before every name
	return modules, nil
}

// testModule runs go test in dir and passes its output to rep. It returns an *exec.ExitError if a
// test or build failed.
func testModule(ctx context.Context, dir string, flags, env []string, rep *report, stderr io.Writer) error {
	// The tests themselves build modules that are outside the workspace.
	args := append([]string{"test", "-json", "-exec=env GOWORK=off"}, flags...)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	cmd.Stderr = stderr
	// An interrupt lets the tests stop the servers that they started.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 20 * time.Second
	out, err := cmd.StdoutPipe()
	if err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	readErr := rep.read(out)
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	return readErr
}
