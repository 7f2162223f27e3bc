// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command haexplore explores how a three-member cluster recovers from a fault, in lease and quorum
// mode. It tries every deviation from the normal recovery, and every pair of deviations: "go run
// ./internal/testinfra/cmd/haexplore -window 24". It prints the number of runs and of distinct
// states. If a rule is violated, it prints the event log and exits with status 1.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/hatest"
)

func main() {
	debug.SetGCPercent(gcPercent)
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// gcPercent makes garbage collection less frequent. A simulated cluster is small and allocates
// heavily, so this cuts the run time by a third.
const gcPercent = 400

func run(args []string, out, errs io.Writer) int {
	fs := flag.NewFlagSet("haexplore", flag.ContinueOnError)
	fs.SetOutput(errs)
	window := fs.Int("window", 300, "events at which to deviate")
	pairs := fs.Int("pairs", 16, "events of the window at which to deviate twice; 0 for none")
	mode := fs.String("mode", "", "only this mode: lease or quorum")
	workers := fs.Int("workers", runtime.GOMAXPROCS(0), "runs at the same time")
	if err := fs.Parse(args); err != nil {
		return 2
	}
	if *window < 1 || *pairs < 0 || *workers < 1 || *mode != "" && *mode != "lease" && *mode != "quorum" {
		fmt.Fprintln(errs, "haexplore: want -window and -workers above 0, -pairs of 0 or more, -mode lease or quorum")
		return 2
	}
	began := time.Now()
	runs := 0
	states := 0
	for _, all := range [][]hatest.Exploration{hatest.Explorations(*window, false), hatest.Explorations(*pairs, true)} {
		for _, x := range all {
			if *mode != "" && x.Mode != *mode || x.Window == 0 {
				continue
			}
			found := x.Run(*workers)
			runs, states = runs+found.Runs, states+found.States
			deep := "one deviation"
			if x.Pairs {
				deep = "two deviations"
			}
			fmt.Fprintf(out, "%-6s  %-46s %s at %d events: %d runs, %d states\n", x.Mode, strings.Join(x.Begin, ", "), deep, x.Window, found.Runs, found.States)
			if found.Broken != "" {
				fmt.Fprintln(out, found.Broken)
				return 1
			}
		}
	}
	took := time.Since(began)
	fmt.Fprintf(out, "%d runs in %.1f s, %d states seen: no rule was broken\n", runs, took.Seconds(), states)
	return 0
}
