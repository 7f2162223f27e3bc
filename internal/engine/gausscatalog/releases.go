// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import "slices"

// series numbers the release series. Each has its own range of catalog versions.
func series(version int) int {
	n, _ := slices.BinarySearch([]int{92898, 92999}, version)
	return n
}

// knownRelease identifies a release by the content of its scripts.
type knownRelease struct {
	version int    // the catalog version
	script  int    // the last script up to that version
	result  string // returns a row once the scripts have run; empty if the release has a [Landmark]
}

// releaseUpTo returns the newest known release in the series of a catalog version that is not newer than it.
func releaseUpTo(version int) (found knownRelease) {
	for _, r := range []knownRelease{
		{92848, 92848, ""}, // 5.0.0
		{92854, 92854, ""},
		{92861, 92860, ""},
		{92862, 92862, ""},
		{92954, 92954, ""}, // 6.0.0
		{92964, 92964, ""},
		{92974, 92974, ""},
		{93042, 93042, "SELECT 1 FROM pg_class WHERE relnamespace = 11 AND relname = 'pg_statistic_lock'"}, // 7.0.0-RC1
		{93060, 93060, "SELECT 1 FROM pg_type WHERE typnamespace = 11 AND typname = 'halfvec'"},
	} {
		if r.version <= version && series(r.version) == series(version) {
			found = r
		}
	}
	return found
}

// reachesEnd reports whether the scripts include the last ones of the release that the span leads to. The archive of an
// earlier release lacks them, although it can have a few scripts of later ones.
func (s *Scripts) reachesEnd() bool {
	r := releaseUpTo(s.To)
	hasLast := r.script <= s.From || slices.ContainsFunc(s.list, func(c script) bool { return c.number == r.script })
	hasLater := r.version == s.To || slices.ContainsFunc(s.list, func(c script) bool { return c.number > r.version })
	return hasLast && hasLater
}
