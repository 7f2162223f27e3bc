// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/excerpt"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// Timeouts for short commands. A command that exceeds them is assumed to be stuck on a hung server.
const (
	queryTimeout = 15 * time.Second
	toolTimeout  = 2 * time.Minute
)

// run runs a program on a node. A non-zero exit status is not an error.
func (s *Site) run(ctx context.Context, n *Node, stdin []byte, args ...string) (plan.Result, error) {
	if err := s.reach(ctx, n); err != nil {
		return plan.Result{}, fmt.Errorf("%s: %w", n.Name, err)
	}
	leave, err := s.acquire(ctx)
	if err != nil {
		return plan.Result{}, err
	}
	defer leave()
	r, err := s.c.Exec.Run(ctx, n.Host, plan.Command{Args: args, Env: s.env(n), Stdin: stdin})
	if err != nil {
		s.machines.of[n].invalidate()
		return r, fmt.Errorf("%s: %s: %w", n.Name, path.Base(args[0]), err)
	}
	return r, nil
}

// acquire waits until another program can be started without exceeding Config.Parallel.
func (s *Site) acquire(ctx context.Context) (leave func(), err error) {
	select {
	case s.slots <- struct{}{}:
		return func() { <-s.slots }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// runWithin is like run, but takes a timeout.
func (s *Site) runWithin(ctx context.Context, timeout time.Duration, n *Node, args ...string) (plan.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.run(ctx, n, nil, args...)
}

// must is like run, but a non-zero exit status is an error.
func (s *Site) must(ctx context.Context, n *Node, stdin []byte, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	r, err := s.run(ctx, n, stdin, args...)
	if err == nil && r.Exit != 0 {
		err = exitError(n, args[0], r)
	}
	return string(r.Stdout), err
}

// runAny runs a program on the first node that can be reached. The timeout applies to each node
// separately.
func (s *Site) runAny(ctx context.Context, timeout time.Duration, args ...string) (*Node, plan.Result, error) {
	var errs []error
	for _, n := range s.probeAll(ctx) {
		r, err := s.runWithin(ctx, timeout, n, args...)
		if err == nil {
			return n, r, nil
		}
		errs = append(errs, err)
		if errors.Is(err, context.DeadlineExceeded) && !s.isUnreachable(ctx, n) {
			break // the program hung, and would also hang on the next node
		}
	}
	return nil, plan.Result{}, errors.Join(errs...)
}

func exitError(n *Node, program string, r plan.Result) error {
	return fmt.Errorf("%s: %w", n.Name, &plan.ExitError{Program: path.Base(program), Exit: r.Exit, Line: causeLine(string(r.Stderr), string(r.Stdout))})
}

// causeLine returns the line of output that names the cause of a failure, or else the last informative one. It searches
// the given texts in order, and skips the boilerplate that gs_guc prints on every run or every failure.
func causeLine(texts ...string) string {
	const limit = 300
	return excerpt.Clip(cmp.Or(excerpt.Cause(texts...), excerpt.LastLineExcept(isBoilerplate, texts...)), limit)
}

// isBoilerplate reports whether a line does not explain a failure.
func isBoilerplate(line string) bool {
	prefixes := []string{"The gs_guc run with the following arguments", `Try "gs_`, "Failure to perform gs_guc", "Failed instance information", "Total instances:"}
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(line, p) }) || strings.HasSuffix(line, "/"+confFile+"]") || excerpt.IsNoise(line)
}

// sqlArgs returns the gsql command line. gsql connects as the cluster's user over the Unix socket
// and reads statements from standard input, where other users cannot see them. The option "-f -" is
// not used, because gsql rejects it.
func (s *Site) sqlArgs(n *Node) []string {
	return []string{"gsql", "-p", strconv.Itoa(s.c.Port), "-d", "postgres", "-X", "-q", "-t", "-A"}
}

// sql runs statements on a server and returns the rows whose first column is the constant mark,
// with that column removed. The marker distinguishes result rows from gsql's other output. Note
// that gsql continues after a failed statement.
func (s *Site) sql(ctx context.Context, n *Node, statements string) (rows [][]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r, err := s.run(ctx, n, []byte(statements+"\n"), s.sqlArgs(n)...)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(r.Stdout)) {
		if text, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), mark+"|"); ok {
			rows = append(rows, strings.Split(text, "|"))
		}
	}
	if message := sqlError(string(r.Stderr)); message != "" {
		return rows, fmt.Errorf("%s: gsql: %s", n.Name, message)
	}
	if r.Exit != 0 {
		return rows, fmt.Errorf("%s: %w", n.Name, &plan.ExitError{Program: "gsql", Exit: r.Exit, Line: causeLine(string(r.Stderr))})
	}
	return rows, nil
}

// mark is the first column of every row that sql returns.
const mark = scripts.RowMark

// sqlError returns the first error in the output of gsql.
func sqlError(text string) string {
	for line := range strings.Lines(text) {
		if _, message, ok := strings.Cut(line, "ERROR:"); ok {
			return strings.TrimSpace(message)
		}
		if _, message, ok := strings.Cut(line, "FATAL:"); ok {
			return strings.TrimSpace(message)
		}
	}
	return ""
}

// queryValue runs a query that returns a single value.
func (s *Site) queryValue(ctx context.Context, n *Node, query string) (string, error) {
	rows, err := s.sql(ctx, n, query)
	if err != nil {
		return "", err
	}
	if len(rows) != 1 || len(rows[0]) != 1 {
		return "", fmt.Errorf("%s: gsql: unexpected number of rows (%d) for %s", n.Name, len(rows), query)
	}
	return rows[0][0], nil
}

// isDown reports whether no server is running in the node's directory. After an error the state is
// unknown.
func (s *Site) isDown(ctx context.Context, n *Node) (bool, error) {
	r, err := s.runWithin(ctx, queryTimeout, n, "gs_ctl", "status", "-D", n.Dir)
	if err != nil {
		return false, err
	}
	text := string(r.Stdout) + string(r.Stderr)
	switch {
	case strings.Contains(text, "server is running"):
		return false, nil
	case strings.Contains(text, "no server running"), strings.Contains(text, "is not current server"):
		return true, nil
	}
	return false, fmt.Errorf("%s: gs_ctl status: %s", n.Name, causeLine(text))
}

// until polls a condition until it is met. While the condition is not met, the callback returns the
// reason.
func (s *Site) until(ctx context.Context, holds func(context.Context) (why string, err error)) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout())
	defer cancel()
	var missing error
	for {
		err := unmet(holds(ctx))
		if err == nil {
			return nil
		}
		if missing == nil || ctx.Err() == nil { // ignore a poll that the timeout interrupted
			missing = err
		}
		if !wait.For(ctx, s.poll()) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), missing)
		}
	}
}

// mustAny is like runAny, but a non-zero exit status is an error.
func (s *Site) mustAny(ctx context.Context, args ...string) (string, error) {
	n, r, err := s.runAny(ctx, toolTimeout, args...)
	if err == nil && r.Exit != 0 {
		err = exitError(n, args[0], r)
	}
	return string(r.Stdout), err
}
