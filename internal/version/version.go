// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package version

import (
	"cmp"
	"regexp"
	"runtime/debug"
)

const module = "github.com/gausskit/gausskit"

var linked string // read-only; the linker sets it

// String returns the version of gausskit, such as "v1.2.3" or "v1.3.0-dev".
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return cmp.Or(linked, numbered(recorded(info), Next()))
}

// untagged matches the time and commit at the end of a pseudo-version.
var untagged = regexp.MustCompile(`\d{14}-[0-9a-f]{12}(\+dirty)?$`) // read-only

// numbered returns the version of a tagged commit unchanged. Any other build is a prerelease of the
// next version.
func numbered(recorded, next string) string {
	if commit := untagged.FindString(recorded); commit != "" {
		return "v" + next + "-dev." + commit
	}
	if recorded == "" || recorded == "(devel)" {
		return "v" + next + "-dev"
	}
	return recorded
}

// recorded returns the version of the gausskit module. In a program that uses the SDK, that module
// is a dependency, and the main module's version is the program's own.
func recorded(info *debug.BuildInfo) string {
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == module {
			return cmp.Or(m.Replace, m).Version
		}
	}
	return ""
}
