// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// outcome is the word with which a test is reported.
type outcome string

const (
	passed     outcome = "ok"
	failed     outcome = "FAIL"
	skipped    outcome = "skip"
	unfinished outcome = "UNFINISHED" // has no result, and counts as a failure
)

// report prints the results as they arrive. Its methods may be called concurrently.
type report struct {
	mu         sync.Mutex
	out        io.Writer
	logs       string
	passedFile *os.File
	began      time.Time
	outcomes   map[test]outcome
	costs      map[test]time.Duration // each test's share of the run's time
}

// newReport returns a report on the tests that have not passed before, and those tests.
func newReport(out io.Writer, o *options, tests []test) (*report, []test, error) {
	file, err := os.OpenFile(o.passed, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	before := slices.Sorted(strings.Lines(string(text)))
	r := &report{out: out, logs: o.logs, passedFile: file, began: time.Now(), outcomes: map[test]outcome{}, costs: map[test]time.Duration{}}
	var open []test
	for _, t := range tests {
		if _, found := slices.BinarySearch(before, t.String()+"\n"); !found {
			open = append(open, t)
			r.outcomes[t] = unfinished
		}
	}
	fmt.Fprintf(out, "long tests: %d to run, %d have passed before; seed %d\n", len(open), len(tests)-len(open), o.seed)
	return r, open, nil
}

// record prints a result after the time since the start of the run. The caller holds r.mu.
func (r *report) record(t test, o outcome, detail string) {
	r.outcomes[t] = o
	seconds := int(time.Since(r.began).Seconds())
	fmt.Fprintf(r.out, "%02d:%02d %-4s %s %s\n", seconds/60, seconds%60, o, t, detail)
}

func (r *report) measure(t test, cost time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.costs[t] = cost
}

func (r *report) pass(t test, took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record(t, passed, fmt.Sprintf("%.1fs", took.Seconds()))
	if _, err := r.passedFile.WriteString(t.String() + "\n"); err != nil {
		fmt.Fprintln(r.out, "cannot record the result:", err)
	}
}

func (r *report) skip(t test, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record(t, skipped, "("+why+")")
}

// fail reports a test that has not passed, and saves its log.
func (r *report) fail(t test, took time.Duration, log []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record(t, failed, fmt.Sprintf("%.1fs, log in %s", took.Seconds(), r.logFile(t)))
	r.save(t, os.O_TRUNC, log)
	r.excerpt(log)
}

// addLog adds to the log of a test that has failed.
func (r *report) addLog(t test, log []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.save(t, os.O_APPEND, log)
	r.excerpt(log)
}

func (r *report) logFile(t test) string {
	return filepath.Join(r.logs, strings.ReplaceAll(t.dir+"/"+t.fullName(), "/", "-")+".log")
}

func (r *report) save(t test, mode int, log []string) {
	dirErr := os.MkdirAll(r.logs, 0o755)
	file, err := os.OpenFile(r.logFile(t), os.O_WRONLY|os.O_CREATE|mode, 0o644)
	if err == nil {
		_, err = fmt.Fprintln(file, strings.Join(log, "\n"))
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		fmt.Fprintln(r.out, "cannot save the log:", errors.Join(dirErr, err))
	}
}

// excerpt prints a log. Of a long one, it prints the first lines of the last messages before the
// first failed result, which omits the server logs.
func (r *report) excerpt(log []string) {
	const most, width = 30, 500
	if len(log) > most {
		if end := slices.IndexFunc(log, func(line string) bool { return strings.Contains(line, "--- FAIL: ") }); end >= 0 {
			log = log[:end+1]
		}
		important := regexp.MustCompile(`^\s*(\S+\.go:[\d:]+ [^+]|--- FAIL: |panic: |fatal error: )`)
		log = slices.DeleteFunc(slices.Clone(log), func(line string) bool { return !important.MatchString(line) })
	}
	for _, line := range log[max(len(log)-most, 0):] {
		fmt.Fprintf(r.out, "      %.*s\n", width, line)
	}
}

// summary lists the tests that need attention, prints the totals, and returns the number of failures.
func (r *report) summary() int {
	count := map[outcome]int{}
	tests := slices.SortedFunc(maps.Keys(r.outcomes), func(a, b test) int { return cmp.Compare(a.String(), b.String()) })
	for _, t := range tests {
		o := r.outcomes[t]
		count[o]++
		if o == failed || o == unfinished {
			fmt.Fprintf(r.out, "long tests: %s %s\n", o, t)
		}
	}
	failures := count[failed] + count[unfinished]
	fmt.Fprintf(r.out, "long tests: took %s\n", time.Since(r.began).Round(time.Second))
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", count[passed], failures, count[skipped])
	return failures
}
