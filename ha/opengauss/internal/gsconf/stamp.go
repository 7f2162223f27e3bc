// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"os"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// Stamp identifies the versions of the files that a configuration was read from. A missing file is nil.
type Stamp map[string]os.FileInfo

// LoadStamped is like Load, but also returns the versions of the files.
func (c *Files) LoadStamped() (*conf.Config, Stamp, error) {
	stamp := Stamp{c.Path(): fileInfo(c.Path())} // stat the file before reading it
	loaded, err := c.Load()
	if loaded == nil {
		return nil, nil, err
	}
	for f := range loaded.Files() {
		if _, ok := stamp[f.Name()]; !ok {
			stamp[f.Name()] = fileInfo(f.Name())
		}
	}
	return loaded, stamp, err
}

// IsCurrent reports whether no file has changed. It returns false for the zero Stamp.
func (s Stamp) IsCurrent() bool {
	for name, was := range s {
		if !sameContent(was, fileInfo(name)) {
			return false
		}
	}
	return s != nil
}

// fileInfo returns a file's info, or nil if it does not exist.
func fileInfo(path string) os.FileInfo {
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	return info
}

// sameContent reports whether a file is unchanged. Programs that edit this file replace it with a
// new one.
func sameContent(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
