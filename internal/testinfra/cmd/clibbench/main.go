// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command clibbench compares calls to the C libraries from Go with the same calls from C, and
// prints the results next to their targets.
//
// Usage, in the root of the repository:
//
//	go run ./internal/testinfra/cmd/clibbench [go test flags for the call benchmarks]
//
// It runs the benchmarks of dss/dssapi and dcf/dcflog against fake libraries, or against the real
// ones if environment variables point to them (see CONTRIBUTING.md). The fake DSS library accesses
// the disk, like the real library. "-benchtime 2000x" gives a quick result. The exit status is 1 if
// a benchmark failed. A missed target is only marked in the table, because the results depend on
// the machine.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "clibbench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, flags []string, stdout, stderr io.Writer) error {
	var t table
	err := t.measure(ctx, stderr, append(flags, "-bench", "^BenchmarkCall$", "./dss/dssapi")...)
	if err == nil { // each iteration of the next benchmark performs 20000 writes
		err = t.measure(ctx, stderr, "-benchtime", "3x", "-bench", "^BenchmarkWrites$", "./dcf/dcflog")
	}
	if err != nil {
		return err
	}
	return t.print(stdout)
}

// measure runs benchmarks and collects their results.
func (t *table) measure(ctx context.Context, stderr io.Writer, flags ...string) error {
	cmd := exec.CommandContext(ctx, "go", append([]string{"test", "-run", "^$", "-timeout", "30m"}, flags...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Env = append(os.Environ(), "DSSSTUB_DIRECT=1")
	cmd.Stderr = stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	readErr := t.read(out, stderr)
	if err := errors.Join(readErr, cmd.Wait()); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}

// read collects the results and prints all other lines, which show progress or errors.
func (t *table) read(from io.Reader, rest io.Writer) error {
	lines := bufio.NewScanner(from)
	for lines.Scan() {
		line := lines.Text()
		if !t.add(line) && !strings.HasPrefix(line, "goarch") {
			fmt.Fprintln(rest, line)
		}
	}
	return lines.Err()
}
