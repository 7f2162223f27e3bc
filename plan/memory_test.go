// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/plan"
)

var errCut = errors.New("connection lost")

// memory is an executor that simulates one machine in memory. It stores files by path and
// implements the programs that the sample plan runs. A test can make a call fail before it starts,
// partway through, or after it has taken effect.
type memory struct {
	files  map[string]string // directories end in a slash
	calls  int
	failAt int
	when   moment
}

// moment is the point at which a call is interrupted.
type moment int

const (
	before moment = iota
	midway        // make-db is interrupted after writing half of its output
	after
)

func (m *memory) Run(_ context.Context, _ string, c plan.Command) (plan.Result, error) {
	m.calls++
	if m.calls == m.failAt && m.when == before {
		return plan.Result{}, errCut
	}
	exit, out := m.run(c.Args, string(c.Stdin))
	if m.calls == m.failAt {
		return plan.Result{}, errCut
	}
	return plan.Result{Exit: exit, Stdout: []byte(out)}, nil
}

func (m *memory) has(path string) bool {
	for p := range m.files {
		if p == path || strings.HasPrefix(p, path+"/") {
			return true
		}
	}
	return false
}

// run imitates a program or a shell function.
func (m *memory) run(args []string, stdin string) (int, string) {
	name := args[0]
	if name == "sh" {
		lines := strings.Split(strings.TrimSpace(args[2]), "\n")
		name, _, _ = strings.Cut(lines[len(lines)-1], " ")
		args = args[4:]
	} else {
		args = args[1:]
	}
	answer := func(ok bool) (int, string) {
		if ok {
			return 0, ""
		}
		return 1, "no"
	}
	switch name {
	case "make_dir":
		m.files[args[0]+"/"] = ""
	case "write_file":
		if old, there := m.files[args[0]]; there && old != stdin && args[2] == "keep" {
			return answer(false)
		}
		m.files[args[0]] = stdin
	case "replace_file":
		m.files[args[0]] = stdin
	case "start", "secret_file":
		return m.run(args[1:], stdin)
	case "exists":
		return answer(m.has(args[0]))
	case "missing":
		return answer(!m.has(args[0]))
	case "cat":
		return 0, m.files[args[1]]
	case "rm":
		for p := range m.files {
			if slices.ContainsFunc(args, func(a string) bool { return p == a || strings.HasPrefix(p, a+"/") }) {
				delete(m.files, p)
			}
		}
	case "make-db":
		if m.has(args[0]) {
			return answer(false)
		}
		if m.calls == m.failAt && m.when == midway {
			m.files[args[0]+"/secret"] = stdin
			break
		}
		m.files[args[0]+"/secret"], m.files[args[0]+"/conf"], m.files[args[0]+"/made"] = stdin, "#port = 1\n", ""
	case "serve":
		m.files[args[0]+"/up"] += "once\n"
	case "ask-state":
		if !m.has(args[0] + "/up") {
			return 3, "state: down"
		}
		return 0, "state: open"
	case "count":
		m.files[args[0]] += "once\n"
	default:
		return 127, "no program " + name
	}
	return 0, ""
}

func (m *memory) String() string {
	var b strings.Builder
	for _, p := range slices.Sorted(maps.Keys(m.files)) {
		fmt.Fprintf(&b, "%s: %q\n", p, m.files[p])
	}
	return b.String()
}
