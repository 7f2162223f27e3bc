// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
)

var errCut = errors.New("connection lost")

// world is an executor that simulates machines in memory. It can make a chosen call fail before,
// while or after the call takes effect.
type world struct {
	files  memory
	calls  int
	failAt int
	when   moment
	of     release.Release // release of the programs; the latest by default
}

// moment specifies when a call is interrupted.
type moment int

const (
	before moment = iota
	midway        // gs_initdb and dsscmd cv leave partial results
	after
)

func (w *world) Run(_ context.Context, _ string, c plan.Command) (plan.Result, error) {
	w.calls++
	if w.calls == w.failAt && w.when == before {
		return plan.Result{}, errCut
	}
	exit, out := w.run(c)
	if w.calls == w.failAt {
		return plan.Result{}, errCut
	}
	return plan.Result{Exit: exit, Stdout: []byte(out)}, nil
}

func (w *world) run(c plan.Command) (int, string) {
	env := map[string]string{}
	for _, e := range c.Env {
		name, value, _ := strings.Cut(e, "=")
		env[name] = value
	}
	if c.Args[0] != "sh" {
		return w.program(c.Args, env)
	}
	script, args := c.Args[2], c.Args[4:]
	if strings.Contains(script, "tr -s") {
		exit, out := w.program(args, env)
		return exit, strings.Join(strings.FieldsFunc(out, func(r rune) bool { return r == ' ' || r == '\t' }), " ")
	}
	lines := strings.Split(strings.TrimSpace(script), "\n")
	function, _, _ := strings.Cut(lines[len(lines)-1], " ")
	return w.function(function, args, env, string(c.Stdin))
}

// function simulates the shell functions of package plan.
func (w *world) function(name string, args []string, env map[string]string, stdin string) (int, string) {
	_, there := w.files[args[0]]
	switch name {
	case "make_dir":
		w.files[args[0]+"/"] = ""
	case "write_file":
		if old := w.files[args[0]]; there && old != stdin && args[2] != "replace" {
			return 1, "exists and has another content"
		}
		w.files[args[0]] = stdin
	case "replace_file":
		w.files[args[0]] = stdin
	case "start":
		w.program(args[1:], env) // the exit status is ignored
	case "secret_file":
		const file = "/tmp/secret"
		w.files[file] = stdin
		defer delete(w.files, file)
		return w.program(append(slices.Clone(args[1:]), args[0]+file), env)
	case "missing":
		if there || len(w.files.below(args[0])) > 0 {
			return 1, ""
		}
	case "exists":
		if _, dir := w.files[args[0]+"/"]; !there && !dir && len(w.files.below(args[0])) == 0 {
			return 1, ""
		}
	default:
		return 127, "no function " + name
	}
	return 0, ""
}

func (w *world) program(args []string, env map[string]string) (int, string) {
	if w.of == release.Unknown {
		w.of = release.V700RC2
	}
	if fake, ok := fakes[args[0]]; ok {
		return fake(&process{files: w.files, of: w.of, args: args[1:], env: maps.Clone(env), half: w.calls == w.failAt && w.when == midway})
	}
	last := args[len(args)-1]
	switch args[0] {
	case "cat":
		text, ok := w.files[last]
		if !ok {
			return 1, "no such file"
		}
		return 0, text
	case "truncate":
		w.files[last] = ""
	case "mv":
		from := args[len(args)-2]
		if text, ok := w.files[from]; ok {
			w.files[last] = text
			delete(w.files, from)
		}
	case "rm":
		for _, a := range args[1:] {
			w.files.remove(a)
		}
	case "dd":
		w.files[strings.TrimPrefix(args[2], "of=")] = ""
	default:
		return 127, "no program " + args[0]
	}
	return 0, ""
}

// String formats the current state.
func (w *world) String() string {
	var b strings.Builder
	for _, p := range slices.Sorted(maps.Keys(w.files)) {
		fmt.Fprintf(&b, "%s: %q\n", p, w.files[p])
	}
	return b.String()
}
