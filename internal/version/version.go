// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package version

import (
	"cmp"
	"runtime/debug"
)

const (
	module  = "github.com/gausskit/gausskit"
	unknown = "(unknown)"
)

var linked string // read-only; the linker sets it

// String returns the version of gausskit, or "(unknown)".
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return cmp.Or(linked, recorded(info), unknown)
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
