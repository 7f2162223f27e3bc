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

	"github.com/gausskit/gausskit/internal/enum"
)

// Plan is a list of steps, run in their order.
type Plan struct {
	Name  string   // one line: what comes of it
	Notes []string // what a person should know before, a line each
	Steps []Step
}

// Step is one step. It is done as a whole, or again.
type Step struct {
	Name   string   // unique in its plan; progress is kept under it
	Host   string   // on which machine; empty: where the executor is at home
	Why    string   // one line for people; may be empty
	Env    []string // the environment of its programs, as NAME=value; no secrets
	Before []Check  // must hold, or nothing is done
	Do     []Op     // in their order; an Ask or a Consent comes first, and at most one Run has a secret
	After  []Check  // proves that it is done; empty: that Do ended well
	Undo   []Op     // takes it back; empty: there is nothing to take back
	Again  Again    // when it was begun and After does not hold
	// Together: it needs nothing of the step before it, and both may run at the same
	// time; so may all that are joined in this way. See [Runner].Parallel.
	Together bool
	// Awaits: Do itself waits for whatever an interrupted run has set going. A run that finds
	// the step begun looks at After once and then repeats Do, instead of waiting for After.
	Awaits bool
}

// Again says what to do with a step that was begun, when nobody knows how it
// ended.
type Again uint8

// What to do.
const (
	AgainRepeat Again = iota // do it again: it can be done twice
	AgainUndo                // take it back, then do it again
	AgainAsk                 // stop with [ErrOutcome]: a person must look
)

// String gives the word: "repeat", "undo" or "ask".
func (a Again) String() string { return enum.Name(a, []string{"repeat", "undo", "ask"}) }

// Op is one thing to do on a machine: a [Dir], [File], [Edit], [Run], [Start],
// [Ask], [Consent] or [Call].
type Op interface {
	fmt.Stringer // one line for people
	check() error
	shell(*script)
}

// Dir makes a directory and those above it. One that is there stays as it is.
type Dir struct {
	Path string // absolute
	Perm fs.FileMode
}

// File writes a file, in one step. A file that is there with another content is
// replaced only when Replace says so, and is an error otherwise.
type File struct {
	Path    string // absolute
	Perm    fs.FileMode
	Text    string
	Replace bool
}

// Edit changes a file that is there, in one step; its permissions stay.
type Edit struct {
	Path string // absolute
	What string // for people: "set port and listen_addresses"
	// Change makes the new content. Of its own result it must make the same
	// again: that is how an edit is known to be done.
	Change func(text string) (string, error)
	// Shell does the same to the file "$1" in a shell script, the result on
	// standard output.
	Shell string
}

// Run runs a program and waits for its end.
type Run struct {
	Args []string // the program, absolute or found by PATH of [Step.Env], and its arguments
	Exit []int    // the exit statuses that are well; empty: 0
	// Secret is the name of a secret for the program; empty: none.
	Secret string
	// SecretOption is an option that takes a file, "--pwfile=" for instance: the
	// secret is in a file whose name stands behind it, as last argument. Without
	// it, the secret comes on standard input.
	SecretOption string
	Timeout      time.Duration // 0: that of the runner
}

// Start starts a program in a session of its own, does not wait for its end,
// and lets it outlive the plan. What it prints is appended to Log.
type Start struct {
	Args []string
	Log  string // absolute
}

// Ask asks the operator, who must say yes. It is for what no program can see or
// do: a switch at the storage's console, for instance.
type Ask struct{ Question string }

// String says what is made.
func (d Dir) String() string { return fmt.Sprintf("make directory %s (%#o)", d.Path, d.Perm) }

// String says what is written, without the content.
func (f File) String() string {
	return fmt.Sprintf("write %s (%#o, %d lines)", f.Path, f.Perm, strings.Count(f.Text, "\n"))
}

// String says what is changed.
func (e Edit) String() string { return "edit " + e.Path + ": " + e.What }

// String gives the command as one would type it.
func (r Run) String() string {
	text := "run " + Quote(r.Args...)
	if r.Secret != "" {
		text += " " + r.SecretOption + "<secret " + r.Secret + ">"
	}
	return text
}

// String gives the command as one would type it.
func (s Start) String() string { return "start " + Quote(s.Args...) + " >>" + Quote(s.Log) }

// String gives the question.
func (a Ask) String() string { return "ask: " + a.Question }

// Check is something that holds or does not.
type Check struct {
	What   string        // one line for people: "instance 0 is open"
	Look   Look          // how to find out
	Within time.Duration // how long to wait for it; 0: it is looked at once
}

// Look is a way to find something out: [Exists], [Missing], [Prints] or [Holds].
type Look interface {
	fmt.Stringer
	check() error
	shellTest() string
}

// Exists looks for a file or directory.
type Exists struct{ Path string }

// Missing wants no file at a path, or an empty directory.
type Missing struct{ Path string }

// Prints runs a program, which must change nothing, and looks at its output,
// standard output and errors together.
type Prints struct {
	Args  []string
	Exit  []int    // the exit statuses that are well; empty: 0; AnyExit: all
	Has   []string // texts that must be in the output
	Lacks []string // texts that must not be in it
}

// AnyExit in a list of exit statuses stands for all.
const AnyExit = -1

// String says what is looked for.
func (e Exists) String() string { return e.Path + " exists" }

// String says what is looked for.
func (m Missing) String() string { return m.Path + " is missing or an empty directory" }

// String gives the command and what is looked for.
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

// Check reports everything that is wrong with a plan: names that are missing or
// used twice, paths that are not absolute, programs without a name.
func (p Plan) Check() error {
	var errs []error
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...))
	}
	if !isLine(p.Name) {
		bad("Name: want one line")
	}
	for _, n := range p.Notes {
		if !isLine(n) {
			bad("Notes: %q: want one line each", n)
		}
	}
	seen := map[string]bool{}
	for i, s := range p.Steps {
		switch {
		case !isLine(s.Name):
			bad("step %d: Name: want one line", i+1)
		case seen[s.Name]:
			bad("step %d: name %q is used twice", i+1, s.Name)
		}
		seen[s.Name] = true
		if s.Together && i == 0 {
			bad("step %q: Together: no step is before it", s.Name)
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
		add("Why", errors.New("want one line"))
	}
	if strings.HasPrefix(s.Host, "-") || strings.ContainsAny(s.Host, " \t\n\x00") {
		add("Host", fmt.Errorf("%q is no name of a machine", s.Host))
	}
	for _, e := range s.Env {
		name, _, ok := strings.Cut(e, "=")
		if !ok || !isName(name) || strings.ContainsRune(e, 0) {
			add("Env", errors.New("want NAME=value")) // the value may be what should not be shown
		}
	}
	ops := func(where string, list []Op) {
		secrets := 0
		for i, op := range list {
			if op == nil {
				add(where, errors.New("want an operation"))
				continue
			}
			add(where, op.check())
			if _, ask := op.(question); ask && (where == "Undo" || i > 0) {
				add(where, errors.New("ask: only the first operation of Do can ask"))
			}
			if run, _ := op.(Run); run.Secret != "" {
				secrets++
			}
		}
		if secrets > 1 || secrets > 0 && where == "Undo" {
			add(where, errors.New("want at most one secret in Do and none in Undo"))
		}
	}
	checks := func(where string, list []Check) {
		for _, c := range list {
			switch {
			case !isLine(c.What):
				add(where, errors.New("want one line in What"))
			case c.Look == nil:
				add(where, fmt.Errorf("%s: want a Look", c.What))
			default:
				add(where, c.Look.check())
			}
		}
	}
	checks("Before", s.Before)
	ops("Do", s.Do)
	checks("After", s.After)
	ops("Undo", s.Undo)
	if s.Again == AgainUndo && len(s.Undo) == 0 {
		add("Again", errors.New("is undo, and Undo is empty"))
	}
	if s.Again > AgainAsk {
		add("Again", fmt.Errorf("unknown value %d", uint8(s.Again)))
	}
	return errs
}

func (d Dir) check() error { return absolute(d.Path) }
func (f File) check() error {
	if f.Text != "" && !strings.HasSuffix(f.Text, "\n") || strings.ContainsRune(f.Text, 0) {
		return fmt.Errorf("file %s: want a line end at the end and no zero byte", f.Path)
	}
	return absolute(f.Path)
}
func (e Edit) check() error {
	if e.Change == nil || strings.TrimSpace(e.Shell) == "" || !isLine(e.What) {
		return fmt.Errorf("edit of %s: want What, Change and Shell", e.Path)
	}
	return absolute(e.Path)
}

func (r Run) check() error {
	if r.SecretOption != "" && r.Secret == "" {
		return fmt.Errorf("run %s: SecretOption without Secret", Quote(r.Args...))
	}
	if r.Secret != "" && !isName(strings.ReplaceAll(r.Secret, "-", "_")) {
		return fmt.Errorf("run %s: Secret: want letters, digits, '-' and '_'", Quote(r.Args...))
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
		return errors.New("ask: want a question of one line")
	}
	return nil
}

func program(args []string) error {
	if len(args) == 0 || args[0] == "" || strings.HasPrefix(args[0], "-") {
		return errors.New("want a program")
	}
	for _, a := range args {
		if strings.ContainsRune(a, 0) {
			return fmt.Errorf("%s: an argument has a zero byte", args[0])
		}
	}
	return nil
}

func absolute(p string) error {
	if !path.IsAbs(p) || strings.ContainsAny(p, "\x00\n") {
		return fmt.Errorf("path %q: want an absolute one, without line ends", p)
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
