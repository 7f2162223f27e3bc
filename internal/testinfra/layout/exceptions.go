// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"maps"
	"slices"
)

// Except compares findings with a list of exceptions, which gives the number of known findings for
// each key. If a key has more findings than listed, Except returns all of them. It also reports
// keys with fewer findings, so that the list shrinks as the code improves and cannot hide new
// findings.
func Except(found map[string][]Finding, known map[string]int) []Finding {
	var left []Finding
	for _, key := range slices.Sorted(maps.Keys(found)) {
		if len(found[key]) > known[key] {
			left = append(left, found[key]...)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(known)) {
		if n := len(found[key]); n < known[key] {
			left = append(left, Finding{key, "exceptions", fmt.Sprintf("%d exceptions are listed and %d needed", known[key], n),
				"lower the number in the list of exceptions, or delete the entry if it is 0"})
		}
	}
	return left
}
