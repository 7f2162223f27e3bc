// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// stemLength is the number of letters by which words are compared, so that "promote" matches
// "promotion".
const stemLength = 5

// relevance rates the tests that the changed files may affect, and omits the others.
//
// The long tests of a large package do not fit into one run, and files are named after their
// subjects. Each changed file therefore divides one point among the tests of its package, one
// among the tests in the file of the same name, and one for each word of its name among the tests
// that have the word in their name or file name. If the package has no long tests, the words of its
// name and of the file's name select tests from all packages.
func relevance(tests []test, files []string) map[test]float64 {
	points := map[test]float64{}
	divide := func(among []test) {
		for _, t := range among {
			points[t] += 1 / float64(len(among))
		}
	}
	for _, file := range files {
		dir, ok := packageOf(file)
		if !ok {
			continue
		}
		candidates := filter(tests, func(t test) bool { return t.dir == dir })
		divide(candidates)
		divide(filter(candidates, func(t test) bool { return subjectOf(t.file) == subjectOf(file) }))
		subject := subjectOf(file)
		if len(candidates) == 0 {
			candidates, subject = tests, path.Base(dir)+"_"+subject
		}
		for word := range strings.SplitSeq(subject, "_") {
			if len(word) < 3 {
				continue
			}
			stem := word[:min(len(word), stemLength)]
			divide(filter(candidates, func(t test) bool { return t.mentions(stem) }))
		}
	}
	return points
}

func filter(tests []test, keep func(test) bool) []test {
	return slices.DeleteFunc(slices.Clone(tests), func(t test) bool { return !keep(t) })
}

func (t test) mentions(stem string) bool {
	return strings.Contains(strings.ToLower(strings.TrimPrefix(t.name, "Test")), stem) || strings.Contains(subjectOf(t.file), stem)
}

// subjectOf returns a file's name without its directory and its suffixes.
func subjectOf(file string) string {
	name, _, _ := strings.Cut(path.Base(file), ".")
	for _, suffix := range []string{"_test", "_internal", "_linux"} {
		name = strings.TrimSuffix(name, suffix)
	}
	return strings.ToLower(name)
}

// packageOf returns the directory of the package that a file belongs to.
func packageOf(file string) (dir string, ok bool) {
	if dir, _, found := strings.Cut(file, "/testdata/"); found {
		return dir, true
	}
	return path.Dir(file), path.Ext(file) == ".go"
}

// locate sets the file of each test.
func locate(root string, tests []test) error {
	declaration := regexp.MustCompile(`(?m)^func (Test\w*)\(`)
	declared := map[string]map[string]string{}
	for i, t := range tests {
		if declared[t.dir] == nil {
			declared[t.dir] = map[string]string{}
			entries, err := os.ReadDir(filepath.Join(root, t.dir))
			if err != nil {
				return fmt.Errorf("find the file of %s: %w", t.name, err)
			}
			for _, entry := range entries {
				if !strings.HasSuffix(entry.Name(), "_test.go") {
					continue
				}
				text, err := os.ReadFile(filepath.Join(root, t.dir, entry.Name()))
				if err != nil {
					return fmt.Errorf("find the file of %s: %w", t.name, err)
				}
				for _, match := range declaration.FindAllSubmatch(text, -1) {
					declared[t.dir][string(match[1])] = entry.Name()
				}
			}
		}
		tests[i].file = declared[t.dir][t.name]
	}
	return nil
}
