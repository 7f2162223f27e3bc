// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// machine runs the operations and checks of one step.
type machine struct {
	r *Runner
	s Step
}

func (r *Runner) machine(s Step) machine { return machine{r, s} }

// run runs a program and returns an error if its exit status is not an accepted one.
func (m machine) run(ctx context.Context, timeout time.Duration, exits []int, c Command) (Result, error) {
	if timeout == 0 {
		timeout = m.r.timeout()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c.Env = m.s.Env
	result, err := m.r.Exec.Run(ctx, m.s.Host, c)
	if err != nil {
		return result, err
	}
	if !succeeded(result.Exit, exits) {
		return result, &ExitError{path.Base(c.Args[0]), result.Exit, reason(result.Stderr, result.Stdout)}
	}
	return result, nil
}

func succeeded(exit int, well []int) bool {
	if len(well) == 0 {
		return exit == 0
	}
	return slices.Contains(well, exit) || slices.Contains(well, AnyExit)
}

// shell calls one of the shell functions.
func (m machine) shell(ctx context.Context, stdin []byte, function string, args ...string) error {
	_, err := m.run(ctx, 0, nil, Command{Args: append([]string{"sh", "-euc", functions + function + ` "$@"`, "sh"}, args...), Stdin: stdin})
	return err
}

// do performs one operation.
func (m machine) do(ctx context.Context, op Op) error {
	switch op := op.(type) {
	case Dir:
		return m.shell(ctx, nil, "make_dir", op.Path, octal(op.Perm))
	case File:
		return m.shell(ctx, []byte(op.Text), "write_file", op.Path, octal(op.Perm), keepOrReplace(op.Replace))
	case Edit:
		return m.edit(ctx, op)
	case Run:
		return m.program(ctx, op)
	case Start:
		return m.shell(ctx, nil, "start", append([]string{op.Log}, op.Args...)...)
	case Ask:
		return m.r.ask(ctx, op.Question)
	case Consent:
		return m.consent(ctx, op)
	case Call:
		return m.call(ctx, op)
	}
	return fmt.Errorf("unknown operation %T", op)
}

func (m machine) edit(ctx context.Context, e Edit) error {
	old, err := m.run(ctx, 0, nil, Command{Args: []string{"cat", "--", e.Path}})
	if err != nil {
		return err
	}
	text, err := e.Change(string(old.Stdout))
	if err != nil || text == string(old.Stdout) {
		return err
	}
	sum := sha256.Sum256(old.Stdout)
	return m.shell(ctx, []byte(text), "replace_file", e.Path, hex.EncodeToString(sum[:]))
}

func (m machine) program(ctx context.Context, r Run) error {
	c := Command{Args: r.Args}
	if r.Secret != "" {
		value, err := m.r.secret(ctx, r.Secret)
		if err != nil {
			return err
		}
		c.Stdin = []byte(value + "\n")
		if r.SecretOption != "" {
			c.Args = append([]string{"sh", "-euc", functions + `secret_file "$@"`, "sh", r.SecretOption}, r.Args...)
		}
	}
	_, err := m.run(ctx, r.Timeout, r.Exit, c)
	if exit, ok := errors.AsType[*ExitError](err); ok {
		exit.Program = path.Base(r.Args[0])
		if r.Secret != "" && strings.Contains(exit.Line, strings.TrimSuffix(string(c.Stdin), "\n")) {
			exit.Line = "" // omit the output line because it contains the secret
		}
	}
	return err
}

// holds evaluates a check once. If the check fails, reason explains why.
func (m machine) holds(ctx context.Context, c Check) (ok bool, reason string, err error) {
	switch look := c.Look.(type) {
	case Exists:
		return m.test(ctx, "exists", look.Path)
	case Missing:
		return m.test(ctx, "missing", look.Path)
	case Prints:
		result, err := m.run(ctx, 0, []int{AnyExit}, Command{Args: look.Args})
		if err != nil {
			return false, "", err
		}
		reason := look.evaluate(result)
		return reason == "", reason, nil
	case Holds:
		reason, err := look.Ask(ctx)
		return err == nil && reason == "", reason, err
	}
	return false, "", fmt.Errorf("unknown check type %T", c.Look)
}

// test runs a shell function that reports its result through its exit status.
func (m machine) test(ctx context.Context, function, file string) (bool, string, error) {
	const exists = "exists() { [ -e \"$1\" ]; }\n"
	result, err := m.run(ctx, 0, []int{0, 1}, Command{Args: []string{"sh", "-uc", functions + exists + function + ` "$1"`, "sh", file}})
	if err != nil {
		return false, "", err
	}
	if result.Exit != 0 && function == "exists" {
		return false, file + " does not exist", nil
	}
	if result.Exit != 0 {
		return false, file + " exists and is not an empty directory", nil
	}
	return true, "", nil
}

// evaluate returns the reason why r does not satisfy the check, or "" if it does.
func (p Prints) evaluate(r Result) string {
	out := string(r.Stdout) + string(r.Stderr)
	if !succeeded(r.Exit, p.Exit) {
		return (&ExitError{path.Base(p.Args[0]), r.Exit, reason(r.Stderr, r.Stdout)}).Error()
	}
	for _, h := range p.Has {
		if !strings.Contains(out, h) {
			return fmt.Sprintf("%s did not print %q; its last line was %q", path.Base(p.Args[0]), h, lastLine(r.Stdout, r.Stderr))
		}
	}
	for _, l := range p.Lacks {
		if strings.Contains(out, l) {
			return fmt.Sprintf("%s printed %q", path.Base(p.Args[0]), l)
		}
	}
	return ""
}

// wait polls a check until it passes or times out. Most checks pass soon after their step, so the first pauses are shorter.
func (m machine) wait(ctx context.Context, c Check) (ok bool, reason string, err error) {
	within := time.NewTimer(c.Within)
	defer within.Stop()
	for delay := max(m.r.poll()/8, 1); ; delay = min(2*delay, m.r.poll()) {
		ok, reason, err = m.holds(ctx, c)
		if ok || c.Within == 0 || ctx.Err() != nil {
			return ok, reason, err
		}
		pause := time.NewTimer(delay)
		select {
		case <-ctx.Done():
			pause.Stop()
			return false, reason, context.Cause(ctx)
		case <-within.C:
			pause.Stop()
			return false, reason, err
		case <-pause.C:
		}
	}
}
