// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Dir stores the files of a [Ledger].
type Dir interface {
	// Read returns found=false only if the file is known not to exist.
	Read(name string) (text string, found bool, err error)
	// Write replaces a file atomically and durably.
	Write(name, text string) error
	// Remove succeeds if the file does not exist.
	Remove(name string) error
}

// Disk is a [Dir] in the file system.
type Disk struct {
	Path string
	// Replace writes a file with the owner and mode that the server needs. It may be nil if nothing is written.
	Replace func(path, text string) error
}

// Read implements [Dir].
func (d Disk) Read(name string) (string, bool, error) {
	path := filepath.Join(d.Path, name)
	info, err := os.Lstat(path) // unlike opening the file, this works without a free descriptor
	var text []byte
	switch {
	case err != nil:
	case !info.Mode().IsRegular():
		err = fmt.Errorf("%s is not a regular file", path)
	case info.Size() > 0:
		text, err = os.ReadFile(path)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return "", false, nil
	}
	return string(text), true, err
}

// Write implements [Dir].
func (d Disk) Write(name, text string) error { return d.Replace(filepath.Join(d.Path, name), text) }

// Remove implements [Dir].
func (d Disk) Remove(name string) error { return atomicfile.Remove(filepath.Join(d.Path, name)) }

// Memory is a [Dir] for simulations. It is not safe for concurrent use.
type Memory map[string]string

// Read implements [Dir].
func (m Memory) Read(name string) (string, bool, error) {
	text, found := m[name]
	return text, found, nil
}

// Write implements [Dir].
func (m Memory) Write(name, text string) error {
	m[name] = text
	return nil
}

// Remove implements [Dir].
func (m Memory) Remove(name string) error {
	delete(m, name)
	return nil
}
