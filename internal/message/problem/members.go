// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package problem

import (
	"iter"
	"maps"
	"slices"
	"strconv"
)

// Most returns the index of the member with the most common value. In a tie, the first such member
// wins. Most returns -1 if same(m, m) is false for every member m. Callers treat the value that
// most members of a cluster have as the correct one.
func Most[M any](members []M, same func(a, b M) bool) int {
	found, most := -1, 0
	for i, m := range members {
		count := 0
		for _, other := range members {
			if same(m, other) {
				count++
			}
		}
		if count > most {
			found, most = i, count
		}
	}
	return found
}

// Repeated yields each member that equals an earlier one, together with the first such member.
func Repeated[M any](members []M, same func(a, b M) bool) iter.Seq2[M, M] {
	return func(yield func(M, M) bool) {
		for i, m := range members {
			for _, before := range members[:i] {
				if same(m, before) {
					if !yield(m, before) {
						return
					}
					break
				}
			}
		}
	}
}

// Names checks for empty and duplicate member names. It yields each invalid name with a description
// of the problem.
func Names[M any](members []M, nameOf func(M) string) iter.Seq2[string, string] {
	return func(yield func(name, why string) bool) {
		seen := map[string]bool{}
		for i, m := range members {
			name := nameOf(m)
			why := ""
			if name == "" {
				why = "member " + strconv.Itoa(i) + " has none"
			} else if seen[name] {
				why = "another member has it"
			}
			seen[name] = true
			if why != "" && !yield(name, why) {
				return
			}
		}
	}
}

// OfEach collects the problems of each individual member. A problem in shared settings is reported
// once, for the first member.
func OfEach[M any, P comparable](members []M, check func(M) []P, shared func(P) bool, with func(P, M) P) []P {
	var found []P
	seen := map[P]bool{}
	for _, m := range members {
		for _, p := range check(m) {
			if seen[p] {
				continue
			}
			if shared(p) {
				seen[p] = true
			}
			found = append(found, with(p, m))
		}
	}
	return found
}

// Own returns the effective settings of each member. For each member, it copies the shared settings
// and lets the callback add the member's own settings to the copy.
func Own[M any, S ~map[string]string](members []M, shared S, own func(M, S)) []S {
	all := make([]S, len(members))
	for i, m := range members {
		all[i] = make(S, len(shared))
		maps.Copy(all[i], shared)
		own(m, all[i])
	}
	return all
}

// Compare matches the items of a reference list (first argument) with those of another list (second
// argument). Its last three arguments are callbacks. They receive, respectively, the items in both
// lists, those only in the first list, and those only in the second list.
func Compare[T any](list, with []T, same func(a, b T) bool, both func(want, got T), other, right func(T)) {
	for _, want := range list {
		if i := slices.IndexFunc(with, func(got T) bool { return same(want, got) }); i >= 0 {
			both(want, with[i])
		} else {
			other(want)
		}
	}
	for _, got := range with {
		if !slices.ContainsFunc(list, func(want T) bool { return same(want, got) }) {
			right(got)
		}
	}
}
