// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package version

import (
	_ "embed" // for releases.txt
	"strings"
)

//go:embed releases.txt
var releaseList string // read-only

// Release is a released commit. Every later version must work with its programs and stored data.
type Release struct {
	Version string // such as 0.1.0
	Date    string // YYYY-MM-DD
	Commit  string
}

// Releases returns all releases, oldest first.
func Releases() []Release {
	var all []Release
	for line := range strings.Lines(releaseList) {
		if f := strings.Fields(line); len(f) == 3 && !strings.HasPrefix(line, "#") {
			all = append(all, Release{Version: f[0], Date: f[1], Commit: f[2]})
		}
	}
	return all
}

// Next returns the version under which this source will be released.
func Next() string {
	list := strings.TrimSpace(releaseList)
	return list[strings.LastIndexByte(list, '\n')+1:]
}
