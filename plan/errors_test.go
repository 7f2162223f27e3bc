// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// printer is an executor on which every program fails with the same output.
type printer struct{ out, err string }

func (p printer) Run(context.Context, string, plan.Command) (plan.Result, error) {
	return plan.Result{Exit: 1, Stdout: []byte(p.out), Stderr: []byte(p.err)}, nil
}

// TestFailureNamesTheReason verifies that an error shows the cause of a failure, even though
// programs that create a database end their output with cleanup messages.
func TestFailureNamesTheReason(t *testing.T) {
	for want, program := range map[string]printer{
		"no such option -x": {err: "usage: make\n\nno such option -x\n"},
		"printed elsewhere": {out: "printed elsewhere\n", err: "\n"},
		`FATAL:  Could not connect dssserver, vgname: "+data"`: {
			out: "creating template1 database ... 2026-12-22 22:58:18.197 [BACKEND] FATAL:  Could not connect dssserver, vgname: \"+data\"\nHINT:  Check vgname.\n",
			err: "gs_initdb: removing data directory \"/d\"\ngs_initdb: removing dss directory \"+data,+log\"\n",
		},
		"no space left on device": {err: "could not write: no space left on device\ninitdb: removing data directory \"/d\"\n"},
	} {
		r := plan.Runner{
			Plan: plan.Plan{Name: "p", Steps: []plan.Step{{Name: "s", Do: []plan.Op{plan.Run{Args: []string{"make"}}}}}},
			Exec: program, Store: new(plan.MemoryStore),
		}
		var exit *plan.ExitError
		if err := r.Run(t.Context()); !errors.As(err, &exit) || !strings.Contains(exit.Line, want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
