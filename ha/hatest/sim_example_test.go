// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/hatest"
)

// Three members run in one goroutine and in virtual time. The primary's machine crashes, and
// another member takes over when the primary's lease has expired.
func Example() {
	c := hatest.NewCluster(hatest.Options{Members: 3})
	c.Run(10 * time.Second)
	c.Crash(c.Primary())
	c.Run(10 * time.Second)
	fmt.Printf("%s is primary in term %d, lost %d\n", c.Primary(), c.Term(), c.Lost())
	// Output: m2 is primary in term 2, lost 0
}

// This example runs a random cluster with random faults. If a rule is violated, the report has the
// shortest schedule that still violates it, and a trace.
func ExampleRunSeed() {
	r := hatest.RunSeed(42, 3)
	if r.Broken != nil {
		fmt.Println(r.String())
	}
	fmt.Println("broken:", r.Broken)
	// Output: broken: <nil>
}

// This example plays a script and prints the events that each command causes.
func ExamplePlay() {
	story, err := hatest.Play("cluster seed=1\nsettle 10s\nswitchover m2\nsettle 10s\nstatus\n")
	if err != nil {
		fmt.Println(err)
	}
	fmt.Println(len(story) > 500)
	// Output: true
}
