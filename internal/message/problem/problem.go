// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package problem contains helpers for packages that validate configuration values. It formats
// validation problems, converts them to errors, and compares settings between cluster members.
package problem

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Text formats a problem's location, description, detail and code, as in "node m1: port: must be
// decimal digits: want 1 to 9 (not-a-number)". Empty parts are omitted.
func Text(code fmt.Stringer, what, detail string, where ...string) string {
	parts := slices.DeleteFunc(append(where, what, detail), func(s string) bool { return s == "" })
	return strings.Join(parts, ": ") + " (" + code.String() + ")"
}

// Place formats the location of a problem in a cluster's settings. The parts are the node, the
// offset in the value, the list item (unit and index, such as "entry 2"), the key, and the
// offending text. Negative numbers and empty strings are omitted.
func Place(node string, offset int, unit string, index int, key, text string) []string {
	return []string{
		If(node != "", "node "+node), If(offset >= 0, "offset "+strconv.Itoa(offset)), If(index >= 0, unit+" "+strconv.Itoa(index)), key,
		If(text != "", Quote(text, Short)),
	}
}

// Short is the maximum length of a value quoted in a log line.
const Short = 64

// If returns the text when the condition is true, and "" otherwise.
func If(said bool, text string) string {
	if said {
		return text
	}
	return ""
}

// Quote quotes s, truncated to the given number of bytes.
func Quote(s string, most int) string {
	if len(s) > most {
		return fmt.Sprintf("%q...", s[:most])
	}
	return fmt.Sprintf("%q", s)
}

// Join builds one error message from a sentinel error and a list of problems.
func Join[P error](invalid error, all []P) string {
	if len(all) == 0 {
		name, _, _ := strings.Cut(invalid.Error(), ":")
		return name + ": no problems found (use Problems.Err to convert Problems to an error)"
	}
	texts := make([]string, len(all))
	for i, p := range all {
		texts[i] = p.Error()
	}
	return invalid.Error() + ": " + strings.Join(texts, "; ")
}

// Errors returns the problems as individual errors.
func Errors[P error](all []P) []error {
	errs := make([]error, len(all))
	for i, p := range all {
		errs[i] = p
	}
	return errs
}
