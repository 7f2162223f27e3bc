// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/mutation"
)

const healthy = `package main

import "fmt"

type pair struct{ a, b int }

// least is what the value of a pair begins with.
const least = 1

func (p *pair) sum(more ...int) (n int) {
	n = p.a + p.b
	for _, m := range more {
		n += m
	}
	return n
}

func show(p *pair) {
	fmt.Println(p.sum(least, 10), p.a < p.b)
}

func unnamed(_ int) int { return 7 }

func main() {
	show(&pair{1, 2})
	fmt.Println(unnamed(0))
}
`

// TestBuildTogether verifies that each bug in a combined program behaves as it does when built
// alone. It includes two bugs in one function, and one bug that spans two functions.
func TestBuildTogether(t *testing.T) {
	here := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module example.com/healthy\n\ngo 1.27\n", "main.go": healthy} {
		if err := os.WriteFile(filepath.Join(here, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	edit := func(old, now string) mutation.Edit { return mutation.Edit{File: "main.go", Old: old, New: now} }
	tests := []struct {
		want string
		mutation.Mutation
	}{
		{"11 true 7", mutation.Mutation{Name: "minus", Edits: []mutation.Edit{edit("p.a + p.b", "p.a - p.b + 2 - 1")}}},
		{"24 true 7", mutation.Mutation{Name: "twice", Edits: []mutation.Edit{edit("n += m", "n += 2*m"), edit("p.a + p.b", "p.a * p.b")}}},
		{"15 false 7", mutation.Mutation{Name: "in two functions", Edits: []mutation.Edit{edit("	return n\n", "	return n + 1\n"), edit("p.a < p.b", "p.a > p.b")}}},
		{"23 true 7", mutation.Mutation{Name: "constant", Edits: []mutation.Edit{edit("least = 1", "least = 10")}}},
		{"14 true 8", mutation.Mutation{Name: "nothing to hand on", Edits: []mutation.Edit{edit("return 7", "return 8")}}},
		{"4 true 7", mutation.Mutation{Name: "another head", Edits: []mutation.Edit{edit("	fmt.Println(p.sum(least, 10)", "	fmt.Println(p.sum(least)"), edit("show(p *pair)", "show( p *pair)")}}},
	}
	var bugs []mutation.Mutation
	for _, test := range tests {
		bugs = append(bugs, test.Mutation)
	}
	all := filepath.Join(t.TempDir(), "all")
	alone, err := mutation.BuildTogether(t.Context(), here, t.TempDir(), ".", all, bugs)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(alone, []int{3, 4, 5}) {
		t.Errorf("bugs that need their own build = %v, want [3 4 5]", alone)
	}
	for i := -1; i < len(tests); i++ {
		name, want, program := "no bug", "14 true 7", all
		if i >= 0 {
			name, want = tests[i].Name, tests[i].want
		}
		if slices.Contains(alone, i) {
			program = filepath.Join(t.TempDir(), "one")
			if err := bugs[i].Build(t.Context(), here, t.TempDir(), ".", program); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.CommandContext(t.Context(), program)
		cmd.Env = append(cmd.Environ(), mutation.Planted+"="+strconv.Itoa(i+1))
		out, err := cmd.CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
			t.Errorf("%s: %q, %v, want %q", name, got, err, want)
		}
	}
}

// TestBuildTogetherReportsErrors verifies that the error names the bug if the text to replace is
// not found or the edited source does not parse.
func TestBuildTogetherReportsErrors(t *testing.T) {
	here := t.TempDir()
	if err := os.WriteFile(filepath.Join(here, "main.go"), []byte(healthy), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, e := range []mutation.Edit{
		{File: "main.go", Old: "p.a / p.b"}, {File: "main.go", Old: "p.a + p.b\n", New: "{\n"}, {File: "none.go"},
	} {
		_, err := mutation.BuildTogether(t.Context(), here, t.TempDir(), ".", "out", []mutation.Mutation{{Name: "crooked", Edits: []mutation.Edit{e}}})
		if err == nil || !strings.Contains(err.Error(), "crooked: ") {
			t.Errorf("build with %+v = %v, want an error that names the bug", e, err)
		}
	}
}
