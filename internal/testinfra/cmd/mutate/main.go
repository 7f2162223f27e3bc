// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Mutate measures how many mechanical changes of the safety code the short tests detect. Run it in the
// root of the repository; see docs/internals/testing.md#generated-mutants.
//
// Compiling package ha and its tests once per mutant would take hours. This command compiles all
// mutants into one test binary per package, and selects one with an environment variable. It does not
// modify the source tree.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"
)

type options struct {
	root       string
	scope      []target
	equivalent []string // names of mutants

	seed      uint64
	sample    int
	only      regexp.Regexp
	run, skip regexp.Regexp
	slowest   time.Duration
	verbose   bool
}

func main() {
	o := options{root: ".", scope: scope(), equivalent: equivalents()}
	flag.Uint64Var(&o.seed, "seed", rand.Uint64N(1e9), "seed of the sample")
	flag.IntVar(&o.sample, "n", 200, "size of the sample; 0 selects all mutants")
	flag.TextVar(&o.only, "only", regexp.MustCompile(""), "use only the mutants whose names match this `regexp`")
	flag.TextVar(&o.run, "run", regexp.MustCompile(""), "use only the tests that match this `regexp`")
	flag.TextVar(&o.skip, "skip", regexp.MustCompile("^$"), "omit the tests that match this `regexp`")
	flag.DurationVar(&o.slowest, "slowest", time.Second, "omit the tests that take longer")
	flag.BoolVar(&o.verbose, "v", false, "also print the test that catches each mutant")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, os.Stdout, &o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

// measure tests a sample of the mutants. It fails if one survives that is not known to be equivalent.
func measure(ctx context.Context, out io.Writer, o *options) error {
	work, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := os.Chmod(work, 0o755); err != nil { // some tests run programs there as another user
		return err
	}
	all, err := generate(ctx, o.root, work, o.scope)
	if err != nil {
		return err
	}
	for _, name := range o.equivalent {
		if !slices.ContainsFunc(all, func(m mutant) bool { return m.name == name }) {
			fmt.Fprintf(out, "outdated entry in equivalent.txt: %s\n", name)
		}
	}
	sample := draw(all, o)
	if len(sample) == 0 {
		return fmt.Errorf("no mutant matches %q", &o.only)
	}
	suites := map[string]*suite{}
	caught := 0
	equivalent := 0
	for _, m := range sample {
		if suites[m.dir] == nil {
			if suites[m.dir], err = newSuite(ctx, out, o, work, m.dir); err != nil {
				return err
			}
		}
		by, err := suites[m.dir].catch(ctx, m)
		switch listed := slices.Contains(o.equivalent, m.name); {
		case err != nil:
			return err
		case by != "" && listed:
			caught++
			fmt.Fprintf(out, "listed in equivalent.txt, but caught by %s: %s\n", by, m.name)
		case by != "":
			caught++
			if o.verbose {
				fmt.Fprintf(out, "caught by %s: %s\n", by, m.name)
			}
		case listed:
			equivalent++
		default:
			fmt.Fprintf(out, "SURVIVED at line %d: %s\n", m.line, m.name)
		}
	}
	survived := len(sample) - caught - equivalent
	fmt.Fprintf(out, "seed %d, %d of %d mutants: %d caught (%.1f%%), %d equivalent, %d survived\n",
		o.seed, len(sample), len(all), caught, 100*float64(caught)/float64(len(sample)), equivalent, survived)
	if survived > 0 {
		return fmt.Errorf("%d mutants need a test, or an entry in equivalent.txt", survived)
	}
	return nil
}

// draw returns a random sample, in the order of the source.
func draw(all []mutant, o *options) []mutant {
	sample := slices.DeleteFunc(slices.Clone(all), func(m mutant) bool { return !o.only.MatchString(m.name) })
	if o.sample <= 0 || o.sample >= len(sample) {
		return sample
	}
	rand.New(rand.NewPCG(o.seed, 0)).Shuffle(len(sample), func(i, j int) { sample[i], sample[j] = sample[j], sample[i] })
	return slices.SortedFunc(slices.Values(sample[:o.sample]), func(a, b mutant) int { return a.id - b.id })
}
