// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package longtest

import (
	"slices"
	"strings"
	"time"
)

// Framed is the flag with which a test program prints what a [Transcript] reads.
const Framed = "-test.v=test2json"

// frame begins each status line of package testing, and distinguishes it from a test's own output.
const frame = "\x16"

// BusyVariable is the environment variable that is set while other tests run beside a test program.
const BusyVariable = "GAUSSKIT_TEST_BUSY"

// Keys of the attributes with which a skipped test requests another run.
const (
	newerAttribute = "newer"
	timedAttribute = "timed"
)

// State is the progress or the result of a test.
type State string

// The states, named as in the status lines.
const (
	Running State = "RUN"
	Paused  State = "PAUSE"
	Passed  State = "PASS"
	Failed  State = "FAIL"
	Skipped State = "SKIP"
)

// Test is a test or subtest in a transcript.
type Test struct {
	State State
	Began time.Time // when it started, or continued after t.Parallel
	Log   []string  // of a top-level test; includes its subtests
	Last  string    // the last line that the test itself has logged

	attributes []string
	subtests   []*Test
}

// IsTimed reports whether the test or a subtest has been postponed by Timed.
func (t *Test) IsTimed() bool { return t.contains(timedAttribute) }

// NeedsNewer reports whether the test or a subtest has called NeedsNewer.
func (t *Test) NeedsNewer() bool { return t.contains(newerAttribute) }

// Ran reports whether the test has passed with a result: Go also passes a test whose subtests were all skipped.
func (t *Test) Ran() bool {
	return t.State == Passed && (len(t.subtests) == 0 || slices.ContainsFunc(t.subtests, (*Test).Ran))
}

// WhySkipped returns the last message of a test that has not run, or of its first subtest.
func (t *Test) WhySkipped() string {
	if t.State == Passed && len(t.subtests) > 0 {
		return t.subtests[0].WhySkipped()
	}
	return strings.TrimSpace(t.Last)
}

func (t *Test) contains(attribute string) bool {
	return slices.Contains(t.attributes, attribute) || slices.ContainsFunc(t.subtests, func(sub *Test) bool { return sub.contains(attribute) })
}

// Transcript is a writer that follows the output of a test program. The zero value is ready for use.
type Transcript struct {
	OnLine func(line string)          // if not nil, receives each line that is meant for people
	OnEnd  func(name string, t *Test) // if not nil, receives each top-level test when it ends

	Tests map[string]*Test // by full name
	Other []string         // output that belongs to no test

	current string
	partial string
}

// Write implements io.Writer. It never fails.
func (r *Transcript) Write(p []byte) (int, error) {
	lines := strings.Split(r.partial+string(p), "\n")
	r.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		text, status, framed := strings.Cut(line, frame)
		if !framed || strings.TrimSpace(text) != "" {
			r.log(text)
			if t := r.Tests[r.current]; t != nil && text != "" {
				t.Last = text
			}
		}
		if framed {
			r.status(status)
		}
	}
	return len(p), nil
}

func (r *Transcript) log(line string) {
	top, _, _ := strings.Cut(r.current, "/")
	if t := r.Tests[top]; t != nil {
		t.Log = append(t.Log, line)
	} else {
		r.Other = append(r.Other, line)
	}
	if r.OnLine != nil {
		r.OnLine(line)
	}
}

// status handles a line such as "=== ATTR TestX key value" or "--- PASS: TestX (0.10s)".
func (r *Transcript) status(line string) {
	words := strings.Fields(line)
	if len(words) < 3 {
		r.current = ""
		return
	}
	verb, name := State(strings.TrimSuffix(words[1], ":")), words[2]
	r.current = name
	t := r.test(name)
	switch verb {
	case Running, "CONT":
		t.State, t.Began = Running, time.Now()
		r.log(line)
	case Paused:
		t.State = Paused
	case "ATTR":
		t.attributes = append(t.attributes, words[3:min(4, len(words))]...)
	case Passed, Failed, Skipped:
		t.State = verb
		r.log(line)
		r.current = ""
		if r.OnEnd != nil && !strings.Contains(name, "/") {
			r.OnEnd(name, t)
		}
	}
}

// test finds or adds a test. The name of a subtest may itself contain slashes.
func (r *Transcript) test(name string) *Test {
	if t := r.Tests[name]; t != nil {
		return t
	}
	if r.Tests == nil {
		r.Tests = map[string]*Test{}
	}
	t := &Test{}
	r.Tests[name] = t
	for i := strings.LastIndex(name, "/"); i >= 0; i = strings.LastIndex(name[:i], "/") {
		if parent := r.Tests[name[:i]]; parent != nil && parent.State == Running {
			parent.subtests = append(parent.subtests, t)
			break
		}
	}
	return t
}
