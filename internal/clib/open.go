// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clib

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ErrNoCgo means that the program was built without cgo and cannot open C libraries. It also
// matches errors.ErrUnsupported.
//
// read-only
var ErrNoCgo = fmt.Errorf("clib: the program was built without cgo (CGO_ENABLED=0): %w", errors.ErrUnsupported)

// Library is an open C library. Its methods may be called from any goroutine.
type Library struct {
	name   string
	handle handle
}

// Open opens a library. A name with a slash is a path. Any other name is searched in GAUSSHOME/lib,
// if GAUSSHOME is set, and then by the dynamic linker (LD_LIBRARY_PATH, the cache). The error
// includes the linker's message, and matches errors.ErrUnsupported.
func Open(name string) (*Library, error) {
	if name == "" {
		return nil, errors.New("clib: open library: the name is empty")
	}
	if strings.ContainsRune(name, 0) {
		return nil, fmt.Errorf("clib: open library %q: name has a NUL byte", name)
	}
	path := Find(name, os.Getenv)
	h, err := open(path)
	if err != nil {
		return nil, loadError{fmt.Errorf("clib: open library %s: %w", path, err)}
	}
	return &Library{name: path, handle: h}, nil
}

// loadError means that a library is missing or unusable. It does not match fs.ErrNotExist, which the
// caller of a storage library would take for a missing file on the storage.
type loadError struct{ error }

func (e loadError) Unwrap() []error { return []error{e.error, errors.ErrUnsupported} }

// Provide makes the functions of a system library visible to libraries that are opened later. Some
// of those libraries use libm without linking it, because the program that normally loads them is
// linked against it. The system library stays open. Provide returns false if the library does not
// exist; Open then reports any missing function.
func Provide(name string) bool {
	return name != "" && !strings.ContainsRune(name, 0) && provide(name)
}

// Find returns the name that Open passes to the linker. The name is returned unchanged if it is a
// path, or if GAUSSHOME/lib has no such file. GAUSSHOME is read with getenv.
func Find(name string, getenv func(string) string) string {
	if strings.ContainsRune(name, '/') {
		return name
	}
	if home := getenv("GAUSSHOME"); home != "" {
		path := filepath.Join(home, "lib", name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return name
}

// Name returns the name that the library was opened with.
func (l *Library) Name() string { return l.name }

// Close closes the library, whose functions must not be called afterwards. A library with its own
// threads or with thread-local data must be left open.
func (l *Library) Close() error {
	if err := l.handle.close(); err != nil {
		return fmt.Errorf("clib: close library %s: %w", l.name, err)
	}
	return nil
}
