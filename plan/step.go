// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Plan is a list of steps that run in order.
type Plan struct {
	Name  string   // one line that describes the result
	Notes []string // what the operator should know beforehand, one line each
	Steps []Step
	// Reworded lists the phrases in Name and Notes whose wording has changed. Listing them keeps the
	// plan's fingerprint unchanged.
	Reworded []Rewording
	// Version is the version of the program that built the plan. If it is set, the plan also resumes
	// progress that another version saved for a plan with other descriptions; see
	// [Progress.BelongsTo]. The plan's Name and its steps' names must then identify the work.
	Version string
}

// Step is the unit of work of a plan. It either completes or is run again.
type Step struct {
	Name   string   // unique within the plan; progress is saved under this name
	Host   string   // the machine to run on; empty means the machine that runs the executor
	Why    string   // one-line explanation; may be empty
	Env    []string // environment of the step's programs, as NAME=value; must not contain secrets
	Before []Check  // preconditions; if one fails, the step does nothing
	Do     []Op     // operations, in order; an Ask or Consent must be first, and only one Run may use a secret
	After  []Check  // postconditions; if there are none, the step is done when Do succeeds
	Undo   []Op     // operations that undo the step; empty if there is nothing to undo
	Again  Again    // how to resume a step that was started but whose postconditions fail
	// Together means that the step does not depend on the previous one, so both may run
	// concurrently. A sequence of such steps forms one concurrent group. See [Runner].Parallel.
	Together bool
	// Awaits declares that the step's own operations wait for any work left running by an
	// interrupted run. When such a step is resumed, the runner therefore evaluates the
	// postconditions only once instead of waiting for them, and repeats the operations if they
	// fail.
	Awaits bool
	// Reworded lists the phrases in the step's descriptions whose wording has changed. Listing them
	// keeps the plan's fingerprint unchanged.
	Reworded []Rewording
}

// Again specifies how to resume a step that was started and whose outcome is unknown.
type Again uint8

// The ways to resume a step.
const (
	AgainRepeat Again = iota // repeat the step, which is idempotent
	AgainUndo                // undo the step, then repeat it
	AgainAsk                 // stop with [ErrOutcome] so that the operator can check
)

// String returns "repeat", "undo" or "ask".
func (a Again) String() string { return enum.Name(a, []string{"repeat", "undo", "ask"}) }

// Op is one operation on a machine: a [Dir], [File], [Edit], [Run], [Start], [Ask], [Consent] or
// [Call].
type Op interface {
	fmt.Stringer // one-line description
	check() error
	shell(*script)
}

// Dir creates a directory and its parents. An existing directory is left unchanged.
type Dir struct {
	Path string // absolute
	Perm fs.FileMode
}

// File writes a file atomically. An existing file with different content is an error, unless
// Replace is set.
type File struct {
	Path    string // absolute
	Perm    fs.FileMode
	Text    string
	Replace bool
}

// Edit changes an existing file atomically and preserves its permissions.
type Edit struct {
	Path string // absolute
	What string // description, such as "set port and listen_addresses"
	// Change returns the new content. It must be idempotent, because an edit counts as done when
	// Change leaves the content unchanged.
	Change func(text string) (string, error)
	// Shell is the equivalent shell script. It reads the file "$1" and prints the new content.
	Shell string
}

// Run runs a program and waits for it to exit.
type Run struct {
	Args []string // the command line; the program is an absolute path or is looked up in the PATH of [Step.Env]
	Exit []int    // accepted exit statuses; if empty, only 0 is accepted
	// Secret is the name of a secret to pass to the program, or empty.
	Secret string
	// SecretOption is an option that takes a file name, such as "--pwfile=". The secret is written
	// to a file, and the option with that file's name becomes the last argument. If SecretOption is
	// empty, the secret is passed on standard input.
	SecretOption string
	Timeout      time.Duration // if 0, the runner's timeout applies
}

// Start starts a program in its own session and does not wait for it, so the program outlives the
// plan. Its output is appended to Log.
type Start struct {
	Args []string
	Log  string // absolute
}

// Ask asks the operator for confirmation. Use it for things that no program can check or do, such
// as a change in the storage array's console.
type Ask struct{ Question string }

// String describes the operation.
func (d Dir) String() string { return fmt.Sprintf("make directory %s (%#o)", d.Path, d.Perm) }

// String describes the operation, without the file's content.
func (f File) String() string {
	return fmt.Sprintf("write %s (%#o, %d lines)", f.Path, f.Perm, strings.Count(f.Text, "\n"))
}

// String describes the operation.
func (e Edit) String() string { return "edit " + e.Path + ": " + e.What }

// String returns the command line.
func (r Run) String() string {
	text := "run " + Quote(r.Args...)
	if r.Secret != "" {
		text += " " + r.SecretOption + "<secret " + r.Secret + ">"
	}
	return text
}

// String returns the command line.
func (s Start) String() string { return "start " + Quote(s.Args...) + " >>" + Quote(s.Log) }

// String returns the question.
func (a Ask) String() string { return "ask: " + a.Question }

// Check is a precondition or postcondition of a step.
type Check struct {
	What   string        // one-line description, such as "instance 0 is open"
	Look   Look          // how to evaluate the condition
	Within time.Duration // how long to wait for the check to pass; 0 means evaluate it only once
}

// Look is a way to evaluate a [Check]: [Exists], [Missing], [Prints] or [Holds].
type Look interface {
	fmt.Stringer
	check() error
	shellTest() string
}

// Exists checks that a file or directory exists.
type Exists struct{ Path string }

// Missing checks that a path does not exist or is an empty directory.
type Missing struct{ Path string }

// Prints is a check that runs a program and examines its combined standard output and standard
// error. The program must have no side effects.
type Prints struct {
	Args  []string
	Exit  []int    // accepted exit statuses, or AnyExit; if empty, only 0 is accepted
	Has   []string // strings that the output must contain
	Lacks []string // strings that the output must not contain
}

// AnyExit is a wildcard for lists of exit statuses: it matches every status.
const AnyExit = -1

// String describes the condition.
func (e Exists) String() string { return e.Path + " exists" }

// String describes the condition.
func (m Missing) String() string { return m.Path + " is missing or an empty directory" }

// String returns the command and the expected output.
func (p Prints) String() string {
	text := Quote(p.Args...)
	for _, h := range p.Has {
		text += fmt.Sprintf(", prints %q", h)
	}
	for _, l := range p.Lacks {
		text += fmt.Sprintf(", does not print %q", l)
	}
	if len(p.Exit) > 0 && !slices.Contains(p.Exit, AnyExit) {
		text += fmt.Sprintf(", exit status %v", p.Exit)
	}
	return text
}

// ErrInvalid is matched by every error that [Plan.Check] returns.
var ErrInvalid = errors.New("plan: invalid plan")

// Check reports every mistake in a plan, such as missing or duplicate names, relative paths and
// empty program names.
func (p Plan) Check() error {
	var errs []error
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...))
	}
	if !isLine(p.Name) {
		bad("Name: must be a single non-empty line")
	}
	for _, n := range p.Notes {
		if !isLine(n) {
			bad("Notes: %q: each note must be a single line", n)
		}
	}
	for _, r := range p.Reworded {
		if err := r.check(); err != nil {
			bad("Reworded: %w", err)
		}
	}
	seen := map[string]bool{}
	for i, s := range p.Steps {
		switch {
		case !isLine(s.Name):
			bad("step %d: Name: must be a single non-empty line", i+1)
		case seen[s.Name]:
			bad("step %d: name %q is used twice", i+1, s.Name)
		}
		seen[s.Name] = true
		if s.Together && i == 0 {
			bad("step %q: Together: not allowed on the first step", s.Name)
		}
		for _, err := range s.check() {
			bad("step %q: %w", s.Name, err)
		}
	}
	return errors.Join(errs...)
}

func (s Step) check() []error {
	var errs []error
	add := func(where string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", where, err))
		}
	}
	if s.Why != "" && !isLine(s.Why) {
		add("Why", errors.New("must be a single line"))
	}
	if strings.HasPrefix(s.Host, "-") || strings.ContainsAny(s.Host, " \t\n\x00") {
		add("Host", fmt.Errorf("%q is not a valid host name", s.Host))
	}
	for _, e := range s.Env {
		name, _, ok := strings.Cut(e, "=")
		if !ok || !isName(name) || strings.ContainsRune(e, 0) {
			add("Env", errors.New("entries must have the form NAME=value")) // the value may be sensitive, so it is not shown
		}
	}
	ops := func(where string, list []Op) {
		secrets := 0
		for i, op := range list {
			if op == nil {
				add(where, errors.New("an operation is required"))
				continue
			}
			add(where, op.check())
			if _, ask := op.(question); ask && (where == "Undo" || i > 0) {
				add(where, errors.New("ask: only the first operation in the Do field can ask a question"))
			}
			if run, _ := op.(Run); run.Secret != "" {
				secrets++
			}
		}
		if secrets > 1 || secrets > 0 && where == "Undo" {
			add(where, errors.New("the Do field may use at most one secret, and the Undo field may use none"))
		}
	}
	checks := func(where string, list []Check) {
		for _, c := range list {
			switch {
			case !isLine(c.What):
				add(where, errors.New("the field What must be a single non-empty line"))
			case c.Look == nil:
				add(where, fmt.Errorf("%s: the field Look is required", c.What))
			default:
				add(where, c.Look.check())
			}
		}
	}
	for _, r := range s.Reworded {
		add("Reworded", r.check())
	}
	checks("Before", s.Before)
	ops("Do", s.Do)
	checks("After", s.After)
	ops("Undo", s.Undo)
	if s.Again == AgainUndo && len(s.Undo) == 0 {
		add("Again", errors.New("is set to AgainUndo, but Undo is empty"))
	}
	if s.Again > AgainAsk {
		add("Again", fmt.Errorf("unknown value %d", uint8(s.Again)))
	}
	return errs
}

func (d Dir) check() error { return absolute(d.Path) }
func (f File) check() error {
	if f.Text != "" && !strings.HasSuffix(f.Text, "\n") || strings.ContainsRune(f.Text, 0) {
		return fmt.Errorf("file %s: the text must end with a newline and contain no NUL byte", f.Path)
	}
	return absolute(f.Path)
}
func (e Edit) check() error {
	if e.Change == nil || strings.TrimSpace(e.Shell) == "" || !isLine(e.What) {
		return fmt.Errorf("edit of %s: the fields What, Change and Shell are required", e.Path)
	}
	return absolute(e.Path)
}

func (r Run) check() error {
	if r.SecretOption != "" && r.Secret == "" {
		return fmt.Errorf("run %s: SecretOption requires Secret", Quote(r.Args...))
	}
	if r.Secret != "" && !isName(strings.ReplaceAll(r.Secret, "-", "_")) {
		return fmt.Errorf("run %s: Secret: only letters, digits, '-' and '_' are allowed", Quote(r.Args...))
	}
	return program(r.Args)
}

func (s Start) check() error  { return errors.Join(program(s.Args), absolute(s.Log)) }
func (e Exists) check() error { return absolute(e.Path) }
func (m Missing) check() error {
	return absolute(m.Path)
}
func (p Prints) check() error { return program(p.Args) }
func (a Ask) check() error {
	if !isLine(a.Question) {
		return errors.New("ask: the question must be a single non-empty line")
	}
	return nil
}

func program(args []string) error {
	if len(args) == 0 || args[0] == "" || strings.HasPrefix(args[0], "-") {
		return errors.New("a program is required")
	}
	for _, a := range args {
		if strings.ContainsRune(a, 0) {
			return fmt.Errorf("%s: an argument contains a NUL byte", args[0])
		}
	}
	return nil
}

func absolute(p string) error {
	if !path.IsAbs(p) || strings.ContainsAny(p, "\x00\n") {
		return fmt.Errorf("path %q: must be absolute and contain no newline", p)
	}
	return nil
}

func isLine(s string) bool { return s != "" && !strings.ContainsAny(s, "\n\r\x00") }

// isName reports whether s can be the name of a shell variable.
func isName(s string) bool {
	for i, r := range s {
		if r != '_' && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (i == 0 || r < '0' || r > '9') {
			return false
		}
	}
	return s != ""
}
