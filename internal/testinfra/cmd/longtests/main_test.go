// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func manyTests(dir string, n int) (tests []test) {
	for i := range n {
		tests = append(tests, test{dir: dir, name: fmt.Sprint("Test", i)})
	}
	return tests
}

func TestChangedPackagesComeFirst(t *testing.T) {
	tests := slices.Concat(manyTests("c", 4), manyTests("a", 5), manyTests("b", 2), manyTests("docs", 1))
	relevant := relevance(tests, []string{"a/x.go", "b/testdata/deep/file", "docs/README.md", ""})
	var got string
	for _, test := range sequence(tests, relevant, 5) {
		if relevant[test] > 0 {
			got += test.dir
		} else {
			got += "-"
		}
	}
	if want := "bba-aaa-a---"; got != want {
		t.Errorf("changed packages in sequence = %s, want %s", got, want)
	}
}

func TestSubjectOfChangedFileComesFirst(t *testing.T) {
	byName := test{dir: "a", name: "TestPromotionIsVerified", file: "engine_test.go"}
	byFile := test{dir: "a", name: "TestStalledReplay", file: "promote_linux_test.go"}
	elsewhere := test{dir: "b", name: "TestPromoteTwice", file: "b_test.go"}
	tests := append(manyTests("a", 200), elsewhere, byFile, byName)
	for _, c := range []struct {
		changed string
		want    []test
	}{
		{"a/promote_verify.go", []test{byName, byFile}},
		{"a/promote_linux_test.go", []test{byFile, byName}},
		{"internal/verify/heap.go", []test{byName}},
	} {
		for turn := range uint32(5) {
			got := sequence(tests, relevance(tests, []string{c.changed}), turn)[:len(c.want)]
			if !slices.Equal(got, c.want) {
				t.Errorf("first tests after a change of %s in turn %d = %v, want %v", c.changed, turn, got, c.want)
			}
		}
	}
}

func TestLocateFindsTheDeclaringFile(t *testing.T) {
	tests := []test{{dir: ".", name: t.Name()}}
	if err := locate(".", tests); err != nil || tests[0].file != "main_test.go" {
		t.Errorf("locate(%s) = %q, %v, want main_test.go", t.Name(), tests[0].file, err)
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
		"go.mod":  "module " + rootModule + "\n\ngo 1.25\n",
		"list":    fmt.Sprintf(". %[1]s TestGood\n. %[1]s TestBad\n. %[1]s TestAbsent\n", rootModule),
		"endless": fmt.Sprintf(". %s TestEndless\n", rootModule),
		"m_test.go": `package m
import "testing"
func TestEndless(t *testing.T) { select {} }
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
		list, flag string
		code       int
		want       []string
	}{
		{"list", "-budget=1h", 1, []string{"ok   . TestGood", "skip . TestAbsent", "rows differ", "FAIL . TestBad", "3 of 3 ran, 1 failed"}},
		{"endless", "-limit=2s", 0, []string{"unfinished . TestEndless", "0 failed", "unfinished: 1"}},
		{"list", "-budget=0s", 0, []string{"0 of 3 ran, 0 failed; related to the changes but not run: 3"}},
	} {
		var out bytes.Buffer
		code, err := run(t.Context(), root, []string{"-list", filepath.Join(root, c.list), c.flag}, &out)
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
