// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// readList returns the tests that a list names, in its order. Each line of a list is one of these:
//
//	# a comment
//	[part]
//	[part] serial
//	directory TestName[/subtest] [flags for the test program]
//	directory TestName,TestName
//	directory *
//
// Each line has its own processes, so tests that share a slow set-up belong on one line.
// A serial part runs one process at a time, beside those of other parts.
// If parts is not empty, only the tests of those parts are returned. Every line is checked in any case.
func readList(file string, parts []string, all []test) ([]test, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var tests []test
	var known []string
	selected := len(parts) == 0
	serial := ""
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case strings.HasPrefix(words[0], "["):
			part := strings.Trim(words[0], "[]")
			known = append(known, part)
			selected = len(parts) == 0 || slices.Contains(parts, part)
			serial = ""
			if slices.Contains(words, "serial") {
				serial = part
			}
		default:
			named := lookUp(words, all)
			if len(named) == 0 {
				return nil, fmt.Errorf("read %s: the line %q names no test", file, strings.TrimSpace(line))
			}
			for i := range named {
				named[i].line = line
				named[i].serial = serial
			}
			if selected {
				tests = append(tests, named...)
			}
		}
	}
	for _, part := range parts {
		if !slices.Contains(known, part) {
			return nil, fmt.Errorf("read %s: no part %q; the parts are %s", file, part, strings.Join(known, ", "))
		}
	}
	return tests, nil
}

// lookUp returns the tests that the words of one line name, or none if a name is unknown.
func lookUp(words []string, all []test) (named []test) {
	if len(words) < 2 {
		return nil
	}
	names, subtest, _ := strings.Cut(words[1], "/")
	for name := range strings.SplitSeq(names, ",") {
		found := false
		for _, t := range all {
			if t.dir != words[0] || (t.name != name && name != "*") {
				continue
			}
			t.subtest = subtest
			t.flags = strings.Join(words[2:], " ")
			t.required = name != "*"
			named = append(named, t)
			found = true
		}
		if !found {
			return nil
		}
	}
	return named
}
