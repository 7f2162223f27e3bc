// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package regress

import (
	"cmp"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Variable is the environment variable with the root of the source tree.
const Variable = "GAUSSKIT_OPENGAUSS_SOURCE"

// File is one test of the suite.
type File struct {
	Name     string // as in a schedule
	Text     string
	Obstacle Obstacle // why it cannot be a workload, or ""
}

// Suite is all files. Those that a schedule names come first, in its order, because later files use the tables of earlier ones.
type Suite []File

// Open reads the suite in the tree that [Variable] names, and returns its directory too. Without a tree, the test is skipped.
func Open(t testing.TB) (s Suite, dir string) {
	t.Helper()
	tree := os.Getenv(Variable)
	if tree == "" {
		t.Skipf("needs the source tree of openGauss in %s", Variable)
	}
	dir, err := filepath.Abs(filepath.Join(tree, "src", "test", "regress"))
	if err == nil {
		s, err = Read(os.DirFS(dir))
	}
	if err != nil {
		t.Fatalf("cannot read the regression suite in %s: %v", dir, err)
	}
	return s, dir
}

// Read reads the directory src/test/regress.
func Read(dir fs.FS) (Suite, error) {
	order, err := readSchedules(dir, "parallel_schedule0[ABC]", "parallel_schedule0") // those of "make fastcheck_single"
	if err != nil {
		return nil, err
	}
	if len(order) == 0 {
		return nil, fmt.Errorf("no schedule names a test: %w", fs.ErrNotExist)
	}
	security, err := readSchedules(dir, "security*_schedule*")
	if err != nil {
		return nil, err
	}
	texts, err := readTexts(dir)
	if err != nil {
		return nil, err
	}
	var s Suite
	for name, text := range texts {
		s = append(s, File{name, text, obstacleOf(name, text, order[name] > 0, security[name] > 0)})
	}
	last := len(order) + 1
	slices.SortFunc(s, func(a, b File) int {
		return cmp.Or(cmp.Compare(cmp.Or(order[a.Name], last), cmp.Or(order[b.Name], last)), cmp.Compare(a.Name, b.Name))
	})
	return s, nil
}

// readSchedules returns the position of each test in the schedules that match the patterns. The first is 1.
func readSchedules(dir fs.FS, patterns ...string) (map[string]int, error) {
	order := map[string]int{}
	for _, pattern := range patterns {
		files, err := fs.Glob(dir, pattern)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			text, err := fs.ReadFile(dir, file)
			if err != nil {
				return nil, err
			}
			for _, name := range scheduled(string(text)) {
				order[name] = cmp.Or(order[name], len(order)+1)
			}
		}
	}
	return order, nil
}

func scheduled(schedule string) (names []string) {
	for line := range strings.Lines(schedule) {
		line, _, _ = strings.Cut(line, "#")
		if group, ok := strings.CutPrefix(line, "test:"); ok {
			names = append(names, strings.Fields(group)...)
		}
	}
	return names
}

// readTexts returns the text of each test. A template replaces the file that pg_regress has generated from it.
func readTexts(dir fs.FS) (map[string]string, error) {
	texts := map[string]string{}
	for _, kind := range []struct{ dir, suffix string }{{"sql", ".sql"}, {"input", ".source"}} {
		err := fs.WalkDir(dir, kind.dir, func(file string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || path.Ext(file) != kind.suffix {
				return err
			}
			text, err := fs.ReadFile(dir, file)
			texts[file[len(kind.dir)+1:len(file)-len(kind.suffix)]] = string(text)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// Select returns count of the files without an obstacle, in the suite's order. With a count of 0, it returns them all.
func (s Suite) Select(count int, seed uint64) (chosen []File) {
	usable := slices.DeleteFunc(slices.Clone(s), func(f File) bool { return f.Obstacle != "" })
	if count <= 0 || count >= len(usable) {
		return usable
	}
	for _, i := range slices.Sorted(slices.Values(rand.New(rand.NewPCG(seed, 0)).Perm(len(usable))[:count])) {
		chosen = append(chosen, usable[i])
	}
	return chosen
}

// Count returns the number of files with each obstacle.
func (s Suite) Count() map[Obstacle]int {
	counts := map[Obstacle]int{}
	for _, f := range s {
		counts[f.Obstacle]++
	}
	return counts
}

// cleanup matches the statements with which a file ends by dropping its objects. A database is still dropped, because each
// one lengthens every dump and check.
var cleanup = regexp.MustCompile(`(?i)(?:\n(?:drop\s+(?:table|schema|view|materialized|index|sequence|type|function|procedure|package)\b[^;\n]*;` + // read-only
	`|(?:re)?set\s+(?:current_schema|search_path)\b[^;\n]*;|--.*)?[ \t\r]*)+$`)

// Script returns the file's input for gsql, given the suite's directory. It omits the final cleanup, so that the objects
// remain for a comparison.
func (f File) Script(dir string) string {
	return strings.ReplaceAll(cleanup.ReplaceAllString(f.Text, "\n"), sourceDir, dir)
}
