// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"bytes"
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRunReportsEachOutcome(t *testing.T) {
	root := t.TempDir()
	t.Setenv("PGBIN", root)
	t.Setenv(longtest.BusyVariable, "")
	testkit.Must(t, os.CopyFS(root+"/longtest", os.DirFS("../../longtest")))
	testkit.Must(t, os.CopyFS(root+"/a", os.DirFS("testdata")))
	testkit.Must(t, os.Mkdir(root+"/broken", 0o755))
	for name, text := range map[string]string{
		"go.mod":           "module " + rootModule + "\n\ngo 1.27\n",
		"broken/b_test.go": "package b\nimport \"testing\"\nfunc TestB(*testing.T) { absent() }",
		"list":             "[good]\na TestParts/good\n[absent]\na TestAbsent\na TestParts/gone\n[hang]\na TestHang -hang\n",
	} {
		testkit.Must(t, os.WriteFile(root+"/"+name, []byte(text), 0o644))
	}
	expect := func(ctx context.Context, flags string, wantCode int, want ...string) string {
		t.Helper()
		var out bytes.Buffer
		code, _ := run(ctx, root, append(strings.Fields(flags), "-seed=7", "-passed", root+"/passed", "-logs", root), &out)
		missing := slices.DeleteFunc(want, func(want string) bool { return strings.Contains(out.String(), want) })
		if code != wantCode || len(missing) > 0 {
			t.Errorf("run %s = %d, want %d; the output lacks %q:\n%s", flags, code, wantCode, missing, &out)
		}
		return out.String()
	}
	ctx := t.Context()
	interrupted, interrupt := context.WithCancel(ctx)
	interrupt()
	expect(interrupted, "-run=TestSeed", 1, "UNFINISHED a TestSeed", "\n0 passed, 1 failed, 0 skipped\n")

	out := expect(ctx, "", 1, "ok   a TestPaused", "ok   a TestSeed", "ok   a TestNewer", "skip a TestAbsent", "no server", "skip a TestAbsentParts", "no engine",
		"FAIL a TestPanic", "panic: out of range", "FAIL a TestExit", "FAIL a TestOnce", "FAIL a TestParts", "FAIL broken build", "undefined: absent",
		"UNFINISHED broken TestB", "\n5 passed, 6 failed, 2 skipped\n")
	if _, later, _ := strings.Cut(out, "ok   a TestTimed"); later == "" || strings.Contains(later, " ok ") {
		t.Errorf("TestTimed did not pass as the last test:\n%s", out)
	}
	expect(ctx, "-run=TestSeed|TestOnce", 0, "1 to run, 1 have passed before", "\n1 passed, 0 failed, 0 skipped\n")

	expect(ctx, "-shard=list", 0, "SHARD")
	testkit.Must(t, os.WriteFile(root+"/a/long_test.go", []byte("//go:build long\n\npackage sample\nimport \"testing\"\nfunc TestLong(*testing.T) {}"), 0o644))
	expect(ctx, "-run=TestLong -record -history="+root+"/history", 0, "ok   a TestLong")
	if h, err := readHistory(root + "/history"); err != nil || h["a TestLong"].outcome != passed {
		t.Errorf("the history after -record = %v, %v; want a pass of TestLong", h, err)
	}

	list := "-list=" + root + "/list "
	expect(ctx, list+"-parts=good", 0, "ok   a TestParts/good")
	expect(ctx, list+"-parts=absent", 1, "FAIL a TestAbsent", "FAIL a TestParts/gone", "it did not run")
	expect(ctx, list+"-parts=hang -timeout=1s", 1, "FAIL a TestHang -hang", "test timed out")
}
