// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command ownpolicy tests a custom candidate policy and hook in the simulator. The simulator runs
// clusters in virtual time, with crashes, network failures and clock drift, thousands of times in a
// few seconds.
//
//	go run -C examples ./ownpolicy
//
// The command first runs one scenario in which the policy chooses the new primary and the hook
// vetoes a switchover. It then runs random fault schedules. If a safety rule is violated, it prints
// the event log of a minimized schedule and exits with status 1.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

func main() {
	seeds := flag.Uint64("seeds", 500, "how many random fault schedules to run")
	flag.Parse()
	if flag.NArg() > 0 || *seeds == 0 {
		fmt.Fprintln(os.Stderr, "ownpolicy: positional arguments are not allowed, and at least one seed is required")
		os.Exit(2)
	}
	if err := run(os.Stdout, *seeds); err != nil {
		fmt.Fprintln(os.Stderr, "ownpolicy:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, seeds uint64) error {
	if err := story(out); err != nil {
		return err
	}
	return explore(out, seeds)
}

// options describes a cluster of three members in two zones, with the custom policy and hook.
func options(seed uint64) hatest.Options {
	return hatest.Options{
		Seed:     seed,
		Members:  3,
		Settings: ha.Settings{Durability: ha.Durability{K: 1}},
		Tags:     map[ha.MemberID]ha.Tags{"m1": {Zone: home}, "m2": {Zone: "west", Priority: 10}, "m3": {Zone: home}},
		Policy:   preferHome,
		NodeHook: spareReports,
	}
}

// story runs a scenario in which the custom policy picks the new primary in a failover, and the
// hook rejects a switchover.
func story(out io.Writer) error {
	c := hatest.NewCluster(options(1))
	c.Settle(time.Minute)
	c.Crash("m1")
	c.Run(15 * time.Second)
	if c.Primary() != "m3" {
		return fmt.Errorf("%q is primary after the crash of m1, but the policy should have chosen m3", c.Primary())
	}
	fmt.Fprintln(out, "m1 crashed; the default policy takes m2, which has priority; ours took m3, which is at home")

	c.Restart("m1")
	c.Settle(time.Minute)
	c.Switchover("m1")
	c.Settle(time.Minute)
	c.Switchover(reports)
	c.Settle(time.Minute)
	answers := c.Records().Answers
	if len(answers) != 2 || answers[1].Code != ha.AnswerRefused || c.Primary() != "m1" {
		return fmt.Errorf("a switchover to %s was not refused: %v", reports, answers)
	}
	fmt.Fprintf(out, "switchover to %s: %s: %s\n", reports, answers[1].Code, answers[1].Why)
	return c.Broken()
}

// explore runs random schedules of faults and operator requests.
func explore(out io.Writer, seeds uint64) error {
	var total hatest.Report
	began := time.Now()
	for seed := range seeds {
		o := options(seed)
		r := hatest.RunSchedule(o, hatest.RandomSchedule(seed, o, hatest.ThemeOf(seed)))
		if r.Broken != nil {
			told := hatest.Explain(r)
			fmt.Fprintln(out, told.String())
			return fmt.Errorf("seed %d: %w", seed, r.Broken)
		}
		total.Virtual += r.Virtual
		total.Promotions += r.Promotions
		total.Switchovers += r.Switchovers
		total.Acked += r.Acked
		total.Lost += r.Lost
	}
	fmt.Fprintf(out, "%d schedules, %v of virtual time in %v: %d promotions, %d switchovers, %d writes acknowledged; no rule broken\n"+
		"(%d writes were lost where the schedule itself switched to asynchronous replication or forced a failover)\n",
		seeds, total.Virtual.Round(time.Minute), time.Since(began).Round(time.Millisecond), total.Promotions, total.Switchovers, total.Acked, total.Lost)
	return nil
}
