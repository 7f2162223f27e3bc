// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/test/testbed"
)

// programVariable is the environment variable that makes the test binary run as quickstart, so that
// tests can interrupt and kill it.
const programVariable = "GAUSSKIT_QUICKSTART_PROGRAM"

func TestMain(m *testing.M) {
	if testbed.IsManager() || os.Getenv(programVariable) != "" {
		main() // exits
	}
	os.Exit(m.Run())
}

// shortTempDir creates a directory that the server user can access and whose path is short enough
// for Unix sockets.
func shortTempDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "gkqs")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := testbed.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// walkJSON runs the whole walkthrough and returns its events and its result.
func walkJSON(t *testing.T, args ...string) ([]event, result) {
	t.Helper()
	var out, errs bytes.Buffer
	code := run(t.Context(), append(args, "-json"), &out, &errs)
	return walked(t, code, out.String(), errs.String())
}

// walked checks the outcome of a walkthrough.
func walked(t *testing.T, code int, out, errs string) ([]event, result) {
	t.Helper()
	if code != exitGood || errs != "" {
		t.Errorf("exit status %d; stderr: %s", code, errs)
	}
	events, results := parseLines(t, out)
	if len(results) != 1 {
		t.Fatalf("%d results, want 1:\n%s", len(results), out)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("output:\n%s", out)
		}
	})
	return events, results[0]
}

// parseLines strictly parses the output of -json.
func parseLines(t *testing.T, text string) (events []event, results []result) {
	t.Helper()
	lines := bufio.NewScanner(strings.NewReader(text))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var kind struct {
			Kind string `json:"kind"`
		}
		if err := json.Unmarshal(lines.Bytes(), &kind); err != nil {
			t.Fatalf("line %q: %v", lines.Text(), err)
		}
		strict := json.NewDecoder(bytes.NewReader(lines.Bytes()))
		strict.DisallowUnknownFields()
		var err error
		switch kind.Kind {
		case "event":
			var e event
			err = strict.Decode(&e)
			events = append(events, e)
		case "result":
			var r result
			err = strict.Decode(&r)
			results = append(results, r)
		default:
			err = fmt.Errorf("kind %q", kind.Kind)
		}
		if err != nil {
			t.Fatalf("line %q: %v", lines.Text(), err)
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return events, results
}

// checkWalk checks the properties that every walkthrough must have.
func checkWalk(t *testing.T, events []event, r result) {
	t.Helper()
	if !r.Good || r.Problem != "" || r.Acking != 0 || r.Mode == modeLease && r.Writable != 0 || r.Asked < 100 || r.Dir != "" {
		t.Errorf("result: %+v; want a good run of at least 100 checks, without a second writer", r)
	}
	steps, terms := 8, "first primary, switchover, failover"
	if r.Mode == modeQuorum {
		steps, terms = 10, "first primary, switchover, resumed, failover" // the "resumed" term starts when the frozen manager continues running
	}
	if len(r.Steps) != steps {
		t.Fatalf("%d steps, want %d: %+v", len(r.Steps), steps, r.Steps)
	}
	for i, s := range r.Steps {
		if i < steps-3 && s.Acknowledged == 0 {
			t.Errorf("%s: no write was acknowledged", s.Event)
		}
		if s.LimitSeconds > 0 && s.GapSeconds > s.LimitSeconds {
			t.Errorf("%s: writes were blocked for %.3f s, above the bound of %.3f s", s.Event, s.GapSeconds, s.LimitSeconds)
		}
	}
	if pause := r.Steps[steps-3]; pause.GapSeconds < pauseFor.Seconds()-0.1 {
		t.Errorf("%s: writes were blocked for %.3f s only", pause.Event, pause.GapSeconds)
	}
	if r.Mode == modeQuorum {
		checkGoesOn(t, events, r.Steps[2:4])
	}
	var causes []string
	for _, h := range r.Terms {
		causes = append(causes, h.Cause)
	}
	// A killed server may restart in place or fail over. Both outcomes are correct.
	if got := strings.Join(slices.Compact(causes), ", "); !strings.HasPrefix(got, terms) {
		t.Errorf("terms: %s, want %s", got, terms)
	}
	seen := map[string]int{}
	for i, e := range events {
		seen[e.What]++
		if i > 0 && e.At < events[i-1].At {
			t.Errorf("event %d is earlier than the one before: %+v", i, e)
		}
		if e.What == kindState && e.State == nil {
			t.Errorf("state event without the change: %+v", e)
		}
	}
	for _, what := range []string{kindStep, kindOrder, kindFault, kindState, kindWrites, kindCheck, kindNote} {
		if seen[what] == 0 {
			t.Errorf("no event of kind %s", what)
		}
	}
}

// checkGoesOn verifies that writes continue during the steps that should not affect the cluster.
func checkGoesOn(t *testing.T, events []event, steps []outcome) {
	t.Helper()
	for _, s := range steps {
		if s.GapSeconds > hiccup.Seconds() || s.Acknowledged < 20 {
			t.Errorf("%s: writes were blocked for %.3f s, %d acknowledged", s.Event, s.GapSeconds, s.Acknowledged)
		}
	}
	away := 0
	for _, e := range events {
		if strings.Contains(e.Text, "; etcd has been unreachable since ") {
			away++
		}
	}
	if away != len(memberNames()) {
		t.Errorf("%d members report since when etcd is unreachable, want %d", away, len(memberNames()))
	}
}

func TestWalkthroughOnSimulatedServers(t *testing.T) {
	for _, c := range []struct{ args, mode, durability string }{
		{"", modeQuorum, "sync"},
		{"-mode=lease", modeLease, "sync"},
		{"-durability=async", modeLease, "async"},
	} {
		t.Run(c.mode+" "+c.durability, func(t *testing.T) {
			t.Parallel()
			events, r := walkJSON(t, append([]string{"-engine=sim", "-ttl=1s"}, strings.Fields(c.args)...)...)
			checkWalk(t, events, r)
			if r.Engine != engineSim || r.Mode != c.mode || r.Durability != c.durability || r.TTL != "1s" {
				t.Errorf("result: %+v; want the simulator with the requested mode and durability, and a TTL of 1s", r)
			}
			if c.durability == "sync" && r.Lost != 0 {
				t.Errorf("%d acknowledged writes are lost", r.Lost)
			}
		})
	}
}

func TestInvalidFlagsAreRejected(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"-engine oracle", `-engine "oracle": want postgres, opengauss or sim`},
		{"-durability eventually", `-durability "eventually": want sync or async`},
		{"-mode majority", `-mode "majority": want quorum or lease`},
		{"-mode quorum -durability async", "-mode quorum requires synchronous standbys, so it cannot be used with -durability async"},
		{"-ttl 10ms", "-ttl 10ms: want 1s to 20s"},
		{"-ttl 1h", "-ttl 1h0m0s: want 1s to 20s"},
		{"-ttl soon", `invalid value "soon" for flag -ttl`},
		{"-engin sim", "flag provided but not defined: -engin"},
		{"sim", `unexpected argument "sim"`},
	} {
		var out, errs bytes.Buffer
		if code := run(t.Context(), strings.Fields(c.args), &out, &errs); code != exitUsage {
			t.Errorf("%s: exit status %d, want %d", c.args, code, exitUsage)
		}
		if !strings.Contains(errs.String(), c.want) || strings.Count(errs.String(), "\n") != 1 || out.Len() > 0 {
			t.Errorf("%s: stderr %q lacks %q or is more than a line; stdout %q", c.args, errs.String(), c.want, out.String())
		}
	}
}

func TestHelpListsTheFlags(t *testing.T) {
	var out, errs bytes.Buffer
	if code := run(t.Context(), []string{"-help"}, &out, &errs); code != exitGood {
		t.Errorf("exit status %d", code)
	}
	for _, flag := range []string{"-engine", "-mode", "-durability", "-ttl", "-keep", "-json"} {
		if !strings.Contains(errs.String(), flag) {
			t.Errorf("help lacks %s:\n%s", flag, errs.String())
		}
	}
}
