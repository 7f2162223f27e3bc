// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package filewatch detects changed files by polling their metadata. Unlike inotify, polling
// follows symbolic links that are replaced, and works on every file system.
package filewatch

import (
	"io/fs"
	"maps"
	"os"
)

// Set holds the state of some files at one moment. The value is nil for a file that is missing or
// inaccessible.
type Set map[string]fs.FileInfo

// Add records the current state of the files that are not in the set yet. Add a file before reading
// it, so that no change is missed.
func (s Set) Add(paths ...string) {
	for _, path := range paths {
		if _, known := s[path]; !known {
			s[path], _ = os.Stat(path) // the reader of the file reports the error
		}
	}
}

// Now returns the current state of the same files.
func (s Set) Now() Set {
	now := make(Set, len(s))
	for path := range s {
		now.Add(path)
	}
	return now
}

// Equal reports whether no file differs between two sets. It ignores changes to pipes and devices.
func (s Set) Equal(other Set) bool {
	return maps.EqualFunc(s, other, func(a, b fs.FileInfo) bool {
		if a == nil || b == nil {
			return a == b
		}
		if !a.Mode().IsRegular() && !b.Mode().IsRegular() {
			return true
		}
		return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) && a.Mode() == b.Mode()
	})
}
