// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command hasim runs seeded fault schedules against the state machine in virtual time: "go run
// ./internal/testinfra/cmd/hasim -seeds 100000". If a rule is violated, it prints the minimized
// event log of the first failing seed and exits with status 1. With -play it replays a transcript
// instead.
//
// With -digest it prints a hash of all decisions. Two versions of the code with the same hash
// behave identically on these seeds. Compare the hashes before and after a refactoring, locate a
// difference with "-digest 1", and inspect that seed's event log with -v.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/hatest"
)

func main() {
	debug.SetGCPercent(gcPercent)
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// gcPercent makes garbage collection less frequent. A simulated cluster is small and allocates
// heavily.
const gcPercent = 2000

// totals holds the sums over all seeds.
type totals struct {
	seeds, promotions, terms, switchovers, acked, lost, doubles, resets, broken int
	decisions                                                                   int64
	virtual                                                                     time.Duration
}

func (t *totals) add(r *hatest.Report) {
	t.seeds++
	t.promotions += r.Promotions
	t.terms += r.Terms
	t.switchovers += r.Switchovers
	t.acked += r.Acked
	t.lost += r.Lost
	t.resets += r.Resets
	t.decisions += r.Decisions
	t.virtual += r.Virtual
	if r.Doubles > 0 {
		t.doubles++
	}
}

func run(args []string, out, errs io.Writer) int {
	fs := flag.NewFlagSet("hasim", flag.ContinueOnError)
	fs.SetOutput(errs)
	seeds := fs.Int("seeds", 1000, "how many seeds to run")
	first := fs.Uint64("seed", 1, "first seed")
	members := fs.Int("members", 0, "number of members; 0 lets the seed choose three to five")
	theme := fs.Int("theme", -1, fmt.Sprintf("give all seeds this theme (0 to %d); -1 lets the seed choose", hatest.ThemeElectedData))
	mode := fs.String("mode", "", "give all seeds this mode: lease or quorum; empty lets the seed choose")
	workers := fs.Int("workers", runtime.GOMAXPROCS(0), "seeds that run at the same time")
	all := fs.Bool("all", false, "go on after a seed that breaks a rule, and list them all")
	only := fs.String("only", "", "skip seeds whose schedule does not contain this `text`, such as wipe-store")
	quiet := fs.Bool("q", false, "print the broken rule only, not its story")
	story := fs.Bool("v", false, "print the story of every seed")
	digest := fs.Int("digest", 0, "print a hash of all decisions for each `n` seeds, and nothing else")
	texts := fs.Bool("texts", true, "with -digest: count what people read, too; -texts=false after a change of words")
	script := fs.String("play", "", "play this `file` instead, a script as in ha/hatest/testdata")
	profile := fs.String("cpuprofile", "", "write a CPU profile to this `file`")
	if err := fs.Parse(args); err != nil {
		return 2
	}
	if *profile != "" {
		stop, err := startProfile(*profile)
		if err != nil {
			fmt.Fprintf(errs, "hasim: cannot start the profile: %v\n", err)
			return 2
		}
		defer stop()
	}
	if *script != "" {
		return play(*script, *quiet, out, errs)
	}
	if *seeds < 1 || *workers < 1 || *digest < 0 || *members < 0 || *members > 9 || *theme < -1 ||
		*theme > int(hatest.ThemeElectedData) || !slices.Contains([]string{"", "lease", "quorum"}, *mode) {
		fmt.Fprintf(errs, "hasim: want -seeds and -workers above 0, -members 0 to 9 and -theme -1 to %d, -mode lease or quorum\n", hatest.ThemeElectedData)
		return 2
	}
	plan := plan{first: *first, seeds: *seeds, members: *members, theme: *theme, mode: *mode, workers: *workers, all: *all, only: *only}
	if *digest > 0 {
		return printDigests(plan, *digest, *texts, out)
	}
	began := time.Now()
	sum, worst := simulate(plan, nil, func(r *hatest.Report) {
		switch {
		case *story:
			o := r.Options
			o.Trace = true
			told := hatest.RunSchedule(o, r.Schedule)
			fmt.Fprint(out, told.String())
		case *all && r.Broken != nil:
			fmt.Fprintf(out, "seed %d: %v\n", r.Seed, r.Broken)
		}
	})
	took := time.Since(began)
	if sum.seeds == 0 {
		fmt.Fprintf(errs, "hasim: none of the %d schedules contains %q\n", *seeds, *only)
		return 2
	}
	fmt.Fprintf(out, "%d seeds in %.1f s: %.0f seeds per second, %.0f s of virtual time per seed, %.0f decisions per seed\n",
		sum.seeds, took.Seconds(), float64(sum.seeds)/took.Seconds(), sum.virtual.Seconds()/float64(sum.seeds), float64(sum.decisions)/float64(sum.seeds))
	fmt.Fprintf(out, "%d terms, %d promotions and restarts as primary, %d switchovers; %d rows acknowledged, %d of them lost where that was allowed: asynchronous replication, or an operator's word\n",
		sum.terms, sum.promotions, sum.switchovers, sum.acked, sum.lost)
	fmt.Fprintf(out, "%d seeds without a watchdog, or with a lease revoked by hand, in which two servers were writable for a moment\n", sum.doubles)
	fmt.Fprintf(out, "%d machines reset by their watchdogs\n", sum.resets)
	if worst == nil {
		fmt.Fprintln(out, "no rule was broken")
		return 0
	}
	if *quiet {
		fmt.Fprintf(out, "seed %d: %v\n", worst.Seed, worst.Broken)
	} else {
		told := hatest.Explain(*worst)
		fmt.Fprint(out, told.String())
	}
	if *all {
		fmt.Fprintf(out, "%d of %d seeds broke a rule\n", sum.broken, sum.seeds)
	}
	return 1
}

func startProfile(file string) (stop func(), err error) {
	f, err := os.Create(file)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() {
		pprof.StopCPUProfile()
		f.Close()
	}, nil
}

// play runs a script and prints its event log, or only the violated rule.
func play(file string, quiet bool, out, errs io.Writer) int {
	text, err := os.ReadFile(file)
	if err != nil {
		fmt.Fprintf(errs, "hasim: %v\n", err)
		return 2
	}
	story, err := hatest.Play(string(text))
	if err != nil {
		fmt.Fprintf(errs, "hasim: %s: %v\n", file, err)
		return 2
	}
	broken, err := hatest.PlayedRule(story)
	if err != nil {
		fmt.Fprintf(errs, "hasim: %s: %v\n", file, err)
		return 2
	}
	if !quiet {
		fmt.Fprint(out, story)
	}
	if broken == nil {
		fmt.Fprintln(out, "no rule was broken")
		return 0
	}
	fmt.Fprintf(out, "play: %v\n", broken)
	return 1
}

// plan specifies which seeds to run, and how.
type plan struct {
	first                 uint64
	seeds, members, theme int
	mode, only            string
	workers               int
	all                   bool // continue after a seed violates a rule
}

// simulate runs the seeds and returns the totals, plus the report for the lowest seed that failed.
// Unless p.all is set, it stops soon after the first failure. The prepare callback may change the
// options for each seed.
func simulate(p plan, prepare func(n uint64, o *hatest.Options), each func(*hatest.Report)) (totals, *hatest.Report) {
	var next atomic.Uint64
	var stop atomic.Bool
	var mu sync.Mutex
	var sum totals
	var worst *hatest.Report
	var group sync.WaitGroup
	for range p.workers {
		group.Go(func() {
			for !stop.Load() {
				n := next.Add(1) - 1
				if n >= uint64(p.seeds) {
					return
				}
				about := hatest.ThemeOf(p.first + n)
				if p.theme >= 0 {
					about = hatest.Theme(p.theme)
				}
				o := hatest.ThemedOptions(p.first+n, p.members, about)
				switch {
				case o.Group: // the database elects its own leader
				case p.mode == "lease":
					o.Settings.Durability.Quorum = false
				case p.mode == "quorum":
					o.Settings.Durability.K = max(o.Settings.Durability.K, 1)
					o.Settings.Durability.Quorum = true
				}
				if prepare != nil {
					prepare(n, &o)
				}
				schedule := hatest.RandomSchedule(p.first+n, o, about)
				if p.only != "" && !strings.Contains(schedule.String(), p.only) {
					continue
				}
				r := hatest.RunSchedule(o, schedule)
				mu.Lock()
				sum.add(&r)
				if r.Broken != nil {
					sum.broken++
					if worst == nil || r.Seed < worst.Seed {
						worst = &r
					}
					stop.Store(!p.all)
				}
				each(&r)
				mu.Unlock()
			}
		})
	}
	group.Wait()
	return sum, worst
}
