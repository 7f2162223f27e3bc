// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestBatchesBeginWithTheLongestTest(t *testing.T) {
	a, b := &suite{dir: "a"}, &suite{dir: "b"}
	tests := []test{{a, "Quick"}, {a, "New"}, {a, "Slow"}, {b, "X"}, {b, "Y"}, {b, "Z"}}
	file := filepath.Join(t.TempDir(), "durations")
	err := durations{"b *": 20 * time.Second, "a Deleted": time.Hour}.update(file, tests, durations{"a Slow": time.Minute, "a Quick": time.Second})
	known, readErr := readDurations(file)
	if err := errors.Join(err, readErr); err != nil || len(known) != 2 {
		t.Fatalf("saved durations = %v, %v, want those of b and Slow", known, err)
	}
	var got string
	for _, b := range batches(tests, known) {
		got += fmt.Sprint(b.tests)
	}
	if want := "[a Slow][b X b Y][b Z][a Quick a New]"; got != want {
		t.Errorf("batches = %s, want %s", got, want)
	}
}

func TestRetriesAreDueBeforeTheTimeExpires(t *testing.T) {
	queue := []batch{{expected: time.Hour}, {expected: 2 * time.Minute, isRetry: true}}
	for left, want := range map[time.Duration]bool{drainTime + time.Minute: true, drainTime + 3*time.Minute: false} {
		if got := retriesAreDue(queue, left); got != want {
			t.Errorf("retriesAreDue with %v left = %v, want %v", left, got, want)
		}
	}
	if retriesAreDue(queue[:1], 0) {
		t.Error("retriesAreDue without a retry = true, want false")
	}
}

func TestEachShortBatchIsSometimesLast(t *testing.T) {
	last := map[time.Duration]bool{}
	for seed := range uint64(30) {
		queue := shuffleShort([]batch{{expected: time.Hour}, {expected: 3 * time.Second}, {expected: 2 * time.Second}, {expected: time.Second}}, seed)
		if queue[0].expected != time.Hour {
			t.Errorf("seed %d: the first batch takes %v, want the longest", seed, queue[0].expected)
		}
		last[queue[3].expected] = true
	}
	if len(last) != 3 {
		t.Errorf("last batches = %v, want all three short ones", last)
	}
}

func TestOnlySoakTestsTakeTurns(t *testing.T) {
	all, err := findTests("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, test := range all {
		for seed := range uint64(2) {
			if !hasTurn(test, seed) {
				got = append(got, test.String())
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(soakTests()))) {
		t.Errorf("two runs omit %q, want each of %q once", got, soakTests())
	}
}

func TestRunReportsEachOutcome(t *testing.T) {
	longtest.Skip(t, "builds a test program several times")
	root := t.TempDir()
	t.Setenv("PGBIN", root)
	if err := errors.Join(
		os.WriteFile(root+"/go.mod", []byte("module "+rootModule+"\n\ngo 1.26\n"), 0o644),
		os.CopyFS(root+"/longtest", os.DirFS("../../longtest")),
		os.CopyFS(root+"/a", os.DirFS("testdata")),
		os.Mkdir(root+"/broken", 0o755),
		os.WriteFile(root+"/broken/b_test.go", []byte("package b\nimport \"testing\"\nfunc TestB(*testing.T) { absent() }"), 0o644),
	); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		flags string
		code  int
		want  []string
	}{
		{"-run=TestSeed -budget=0s", 0, []string{"LEFT a TestSeed", "\n0 passed, 0 failed, 1 skipped\n"}},
		{"-skip=TestEndless", 1, []string{
			"ok   a TestPaused", "ok   a TestSeed", "ok   a TestNewer", "no server", "FLAKY a TestSlow\n", "FLAKY a TestSlowPart\n",
			"FAIL a TestPanic", "panic: out of range", "FAIL a TestExit", "FAIL a TestNever", "FAIL a TestWording", "FAIL a TestLossFirst",
			"FAIL a TestLossBeside", "FAIL a TestLossAbove", "FAIL a TestLossInWait", "FAIL broken build", "undefined: absent",
			"\n5 passed, 9 failed, 2 skipped\n",
		}},
		{"-run=TestSeed|TestWording", 0, []string{"1 to run, 1 have passed before", "\n1 passed, 0 failed, 0 skipped\n"}},
		{"-run=TestEndless -limit=3s", 0, []string{"a TestEndless\n", "1 left unfinished"}},
	} {
		var out bytes.Buffer
		code, err := run(t.Context(), root, append(strings.Fields(c.flags), "-seed=7", "-passed", root+"/passed", "-logs", root), &out)
		missing := slices.DeleteFunc(c.want, func(want string) bool { return strings.Contains(out.String(), want) })
		if code != c.code || err != nil || len(missing) > 0 {
			t.Errorf("run %s = %d, %v, want %d, nil; the output lacks %q:\n%s", c.flags, code, err, c.code, missing, &out)
		}
	}
	if log, err := os.ReadFile(root + "/a-TestNever.log"); strings.Count(string(log), "no primary") != 2 {
		t.Errorf("log of TestNever = %q, %v, want two attempts", log, err)
	}
}
