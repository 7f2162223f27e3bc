// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// event is one line of "go test -json" (go doc test2json).
type event struct {
	Action     string
	Package    string
	ImportPath string // in build-output and build-fail
	Test       string
	Output     string
	Key        string  // in attr
	Elapsed    float64 // seconds, for a finished test or package
}

// testID names one test of one package.
type testID struct{ pkg, test string }

// report converts the event stream to text as it arrives.
type report struct {
	out      io.Writer
	output   map[testID][]string // what running tests have printed so far
	build    map[string][]string // compiler output by import path
	skips    map[skip][]string   // names of the skipped tests
	slow     []slow
	long     []testID // top-level tests that were skipped as long, wholly or in part
	complete []byte   // a line for each top-level test that has passed and is not long
	fails    []string
	passed   int
	skipped  int
}

// skip identifies a package and a reason for skipping tests in it.
type skip struct{ pkg, reason string }

// slow is a test with its duration, excluding the time spent waiting for other tests.
type slow struct {
	testID
	took time.Duration
}

func newReport(out io.Writer) *report {
	return &report{out: out, output: map[testID][]string{}, build: map[string][]string{}, skips: map[skip][]string{}}
}

// read handles the events of one go test run until EOF. Lines that are not JSON are printed
// unchanged, because go reports some errors that way.
func (r *report) read(in io.Reader) error {
	br := bufio.NewReader(in)
	for {
		line, err := br.ReadString('\n')
		if line != "" {
			var ev event
			if json.Unmarshal([]byte(line), &ev) != nil || ev.Action == "" {
				fmt.Fprint(r.out, line)
			} else {
				r.add(ev)
			}
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read go test's output: %w", err)
		}
	}
}

func (r *report) add(ev event) {
	id := testID{ev.Package, ev.Test}
	switch ev.Action {
	case "build-output":
		r.build[ev.ImportPath] = append(r.build[ev.ImportPath], ev.Output)
	case "build-fail":
		r.print(r.build[ev.ImportPath])
		delete(r.build, ev.ImportPath)
	case "output":
		if ev.Test == "" && isPackageLine(ev.Output) {
			fmt.Fprint(r.out, ev.Output)
			return
		}
		r.output[id] = append(r.output[id], ev.Output)
	case "attr":
		whole, _, _ := strings.Cut(ev.Test, "/")
		if id := (testID{ev.Package, whole}); ev.Key == longtest.Attribute && !slices.Contains(r.long, id) {
			r.long = append(r.long, id)
		}
	case "pass", "skip", "fail":
		if took := time.Duration(ev.Elapsed * float64(time.Second)); id.test != "" && !strings.Contains(id.test, "/") && took >= slowFrom {
			r.slow = append(r.slow, slow{id, took})
		}
		r.finish(ev.Action, id)
	}
}

// finish records the result of a test, or of a whole package if the test name is empty.
func (r *report) finish(action string, id testID) {
	if id.test == "" {
		r.finishPackage(action, id.pkg)
		return
	}
	lines := r.output[id]
	delete(r.output, id)
	switch action {
	case "pass":
		r.passed++
		if !strings.Contains(id.test, "/") && !slices.Contains(r.long, id) {
			r.complete = fmt.Appendln(r.complete, id.pkg, id.test)
		}
	case "skip":
		r.skipped++
		why := skip{id.pkg, reason(lines)}
		r.skips[why] = append(r.skips[why], id.test)
	case "fail":
		r.fails = append(r.fails, id.pkg+" "+id.test)
		r.print(lines)
	}
}

// finishPackage prints the remaining output of a failed package: the output of the test that was
// running when the process died, and the shuffle seed.
func (r *report) finishPackage(action, pkg string) {
	var open []testID
	for id := range r.output {
		if id.pkg == pkg {
			open = append(open, id)
		}
	}
	sort.Slice(open, func(i, j int) bool { return open[i].test < open[j].test })
	for _, id := range open {
		if action == "fail" {
			r.print(r.output[id])
			if id.test != "" {
				r.fails = append(r.fails, id.pkg+" "+id.test+" (did not finish)")
			}
		}
		delete(r.output, id)
	}
	if action == "fail" {
		r.fails = append(r.fails, pkg)
	}
}

func (r *report) print(lines []string) {
	for _, line := range lines {
		fmt.Fprint(r.out, line)
	}
}

func (r *report) failed() bool { return len(r.fails) > 0 }

const (
	namesShown = 3 // maximum number of test names shown per package and skip reason
	slowShown  = 10
	slowFrom   = 2 * time.Second
)

// summary finishes the report with the failed tests, the skipped tests and their reasons, the
// slowest tests, and totals.
func (r *report) summary(took time.Duration) {
	if len(r.fails) > 0 {
		fmt.Fprintln(r.out, "\nfailed:")
		for _, name := range r.fails {
			fmt.Fprintln(r.out, "  "+name)
		}
	}
	if len(r.skips) > 0 {
		fmt.Fprintln(r.out, "\nskipped:")
		var lines []string
		for why, tests := range r.skips {
			sort.Strings(tests)
			names := strings.Join(tests, ", ")
			if len(tests) > namesShown {
				names = fmt.Sprintf("%d tests", len(tests))
			}
			lines = append(lines, fmt.Sprintf("  %s %s: %s\n", why.pkg, names, why.reason))
		}
		sort.Strings(lines)
		r.print(lines)
	}
	if len(r.slow) > 0 {
		fmt.Fprintln(r.out, "\nslowest:")
		sort.Slice(r.slow, func(i, j int) bool { return r.slow[i].took > r.slow[j].took })
		for _, s := range r.slow[:min(len(r.slow), slowShown)] {
			fmt.Fprintf(r.out, "  %6.1f s  %s %s\n", s.took.Seconds(), s.pkg, s.test)
		}
	}
	fmt.Fprintf(r.out, "\nfinished in %s\n%d passed, %d failed, %d skipped\n",
		took.Round(100*time.Millisecond), r.passed, len(r.fails), r.skipped)
}

// isPackageLine reports whether line is go's result for a whole package, which is always shown.
func isPackageLine(line string) bool {
	for _, p := range []string{"ok  \t", "FAIL\t", "?   \t", "\t"} {
		if strings.HasPrefix(line, p) {
			return true
		}
	}
	return false
}

// reason returns a skipped test's message without the status lines and source location that go test
// adds, so that tests can be grouped by skip reason.
func reason(lines []string) string {
	var said []string
	for _, line := range lines {
		text := strings.TrimSpace(line)
		if place, rest, found := strings.Cut(text, ": "); found && strings.Contains(place, "_test.go:") && !strings.Contains(place, " ") {
			text = rest
		}
		if text == "" || strings.HasPrefix(text, "=== ") || strings.HasPrefix(text, "--- ") {
			continue
		}
		said = append(said, text)
	}
	if len(said) == 0 {
		return "no reason given"
	}
	return strings.Join(said, " ")
}
