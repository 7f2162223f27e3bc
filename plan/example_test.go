// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/plan"
)

func ExampleRunner() {
	dir, err := os.MkdirTemp("", "plan")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(dir)
	motd := filepath.Join(dir, "etc", "motd")
	p := plan.Plan{Name: "greet", Steps: []plan.Step{
		{Name: "directory", Do: []plan.Op{plan.Dir{Path: filepath.Dir(motd), Perm: 0o700}}},
		{
			Name: "greeting", Do: []plan.Op{plan.File{Path: motd, Perm: 0o600, Text: "welcome\n"}},
			After: []plan.Check{{What: "it greets", Look: plan.Prints{Args: []string{"cat", motd}, Has: []string{"welcome"}}}},
		},
		{Name: "open the doors", Do: []plan.Op{plan.Ask{Question: "are the doors open?"}}},
	}}
	r := plan.Runner{
		Plan: p, Exec: plan.Local{}, Store: plan.FileStore{Path: filepath.Join(dir, "progress")},
		Report: func(e plan.Event) {
			if e.Kind != plan.EventDo && e.Kind != plan.EventWait {
				fmt.Printf("%s: %s\n", e.Step, e.Kind)
			}
		},
	}
	err = r.Run(context.Background())
	fmt.Println(err, errors.Is(err, plan.ErrRefused))

	// Later, in another process, the operator confirms.
	r.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	fmt.Println(r.Run(context.Background()))
	// Output:
	// directory: begun
	// directory: done
	// greeting: begun
	// greeting: done
	// plan: step "open the doors": do: ask: are the doors open?: not confirmed true
	// directory: done before
	// greeting: done before
	// open the doors: begun
	// open the doors: done
	// <nil>
}

func ExamplePlan_String() {
	p := plan.Plan{Name: "greet", Steps: []plan.Step{{
		Name: "greeting", Host: "n1", Do: []plan.Op{plan.File{Path: "/etc/motd", Perm: 0o644, Text: "welcome\n"}},
		After: []plan.Check{{What: "it is there", Look: plan.Exists{Path: "/etc/motd"}}},
	}}}
	fmt.Print(p)
	// Output:
	// plan: greet
	//
	// 1. greeting (on n1)
	//    do:     write /etc/motd (0644, 1 lines)
	//              | welcome
	//    after:  it is there [/etc/motd exists]
}
