// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func manyTests(dir string, n int) (tests []test) {
	for i := range n {
		tests = append(tests, test{dir, fmt.Sprint("Test", i)})
	}
	return tests
}

func TestChangedPackagesComeFirst(t *testing.T) {
	changed := changedPackages([]string{"a/x.go", "b/testdata/deep/file", "docs/operate/operations.md", ""})
	if got, want := slices.Sorted(maps.Keys(changed)), []string{"a", "b"}; !slices.Equal(got, want) {
		t.Fatalf("changed packages = %q, want %q", got, want)
	}
	var got string
	for _, test := range sequence(slices.Concat(manyTests("c", 4), manyTests("a", 7)), changed, 5) {
		got += test.dir
	}
	if want := "aaacaaacacc"; got != want {
		t.Errorf("packages in sequence = %s, want %s", got, want)
	}
}

func TestTurnsCoverAllTests(t *testing.T) {
	const perRun, runs = 40, 40
	tests, seen := manyTests("a", 600), map[test]bool{}
	for turn := range uint32(runs) {
		for _, test := range sequence(tests, nil, 20000+turn)[:perRun] {
			seen[test] = true
		}
	}
	if len(seen) != len(tests) {
		t.Errorf("%d runs of %d tests cover %d tests, want all %d", runs, perRun, len(seen), len(tests))
	}
}

func TestFailuresAndUnstartedTestsAreReported(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module " + rootModule + "\n\ngo 1.25\n",
		"list":   fmt.Sprintf(". %[1]s TestGood\n. %[1]s TestBad\n. %[1]s TestAbsent\n", rootModule),
		"m_test.go": `package m
import "testing"
func TestGood(t *testing.T) {}
func TestAbsent(t *testing.T) { t.Skip("no server") }
func TestBad(t *testing.T) { t.Error("rows differ") }`,
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	git := exec.Command("sh", "-c", "git init -q && git -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m base && git add .")
	git.Dir = root
	if out, err := git.CombinedOutput(); err != nil {
		t.Fatalf("create a repository: %v: %s", err, out)
	}
	for _, c := range []struct {
		flag string
		code int
		want []string
	}{
		{"-budget=1h", 1, []string{"ok   . TestGood", "skip . TestAbsent", "rows differ", "FAIL . TestBad", "3 of 3 ran, 1 failed"}},
		{"-budget=0s", 0, []string{"0 of 3 ran, 0 failed; not run in changed packages: 3"}},
	} {
		var out bytes.Buffer
		code, err := run(t.Context(), root, []string{"-list", filepath.Join(root, "list"), c.flag}, &out)
		if code != c.code || err != nil {
			t.Errorf("run %s = %d, %v, want %d, nil", c.flag, code, err, c.code)
		}
		for _, want := range c.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("run %s: the output lacks %q:\n%s", c.flag, want, &out)
			}
		}
	}
}
