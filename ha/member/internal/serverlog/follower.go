// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package serverlog follows the log files of a database server.
package serverlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

const (
	chunk    = 256 << 10 // bytes per read, and the length at which a line is split
	maxReads = 32        // per file and call, so that a busy log cannot hold up the caller
	maxFiles = 8         // files whose position is kept
	markSize = 256
)

// position says how much of a file has been copied. The checksum of the preceding bytes shows
// whether the file is still the same, even if it was truncated and has grown again.
type position struct {
	Path   string `json:"path"`
	Offset int64  `json:"offset"`
	Mark   uint32 `json:"mark"`
}

// Follower copies new lines of log files. It is not safe for concurrent use.
type Follower struct {
	// State is the file that keeps the positions between runs.
	State string
	// Owner is the server's user. Files of other users are not read, because the server chooses the paths.
	Owner atomicfile.Owner

	known, saved []position
	begun        bool
}

// Copy passes each new, complete line to emit. The paths are the files that the server now writes
// to. Earlier files are read to their end, and so is a file that was rotated to PATH.1. If there is
// no saved state, the first call skips what the files already contain.
func (f *Follower) Copy(paths []string, emit func(line string)) error {
	skip := false
	if !f.begun {
		text, err := os.ReadFile(f.State)
		f.begun, skip = true, err != nil || json.Unmarshal(text, &f.known) != nil
	}
	for _, path := range paths {
		if !slices.ContainsFunc(f.known, func(p position) bool { return p.Path == path }) {
			f.known = append(f.known, f.first(path, skip))
		}
	}
	for i := range f.known {
		f.follow(&f.known[i], emit)
	}
	if old := slices.IndexFunc(f.known, func(p position) bool { return !slices.Contains(paths, p.Path) }); old >= 0 && len(f.known) > maxFiles {
		f.known = slices.Delete(f.known, old, old+1)
	}
	if slices.Equal(f.known, f.saved) {
		return nil
	}
	text, err := json.Marshal(f.known)
	if err == nil {
		err = atomicfile.Write(f.State, text, 0o600, f.Owner)
	}
	if err == nil {
		f.saved = slices.Clone(f.known)
	} else if errors.Is(err, fs.ErrNotExist) { // the first start of the server creates the directory
		return nil
	}
	return err
}

// Forget drops the positions, so that a later Copy skips the lines that are written until then.
func (f *Follower) Forget() error {
	f.known = nil
	f.saved = nil
	f.begun = false
	if err := os.Remove(f.State); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (f *Follower) first(path string, atEnd bool) position {
	if file, size := f.open(path); file != nil {
		defer file.Close()
		if sum, ok := mark(file, size); ok && atEnd {
			return position{path, size, sum}
		}
	}
	return position{Path: path}
}

// open returns a file and its size, or nil if it is not a readable log of the server.
func (f *Follower) open(path string) (*os.File, int64) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || (f.Owner.Set && atomicfile.OwnerOf(info).UID != f.Owner.UID) {
		_ = file.Close() // nothing was written
		return nil, 0
	}
	return file, info.Size()
}

func (f *Follower) follow(p *position, emit func(string)) {
	file, size := f.open(p.Path)
	if file == nil {
		return
	}
	defer file.Close()
	if !p.matches(file) {
		if old, size := f.open(p.Path + ".1"); old != nil {
			defer old.Close()
			if p.matches(old) {
				p.read(old, size, emit)
			}
		}
		*p = position{Path: p.Path}
	}
	p.read(file, size, emit)
}

func mark(file *os.File, offset int64) (uint32, bool) {
	before := make([]byte, min(offset, markSize))
	_, err := file.ReadAt(before, offset-int64(len(before)))
	return crc32.ChecksumIEEE(before), err == nil
}

func (p *position) matches(file *os.File) bool {
	sum, ok := mark(file, max(p.Offset, 0))
	return ok && sum == p.Mark && p.Offset >= 0
}

func (p *position) read(file *os.File, size int64, emit func(string)) {
	for i := 0; i < maxReads && p.Offset < size; i++ {
		text := make([]byte, min(size-p.Offset, chunk))
		n, _ := file.ReadAt(text, p.Offset) // the next call detects a truncation
		if end := bytes.LastIndexByte(text[:n], '\n'); end >= 0 || n < chunk {
			n = end + 1
		}
		if n == 0 {
			return
		}
		for line := range bytes.Lines(text[:n]) {
			if line = bytes.TrimRight(line, "\r\n"); len(line) > 0 {
				emit(string(line))
			}
		}
		p.Offset += int64(n)
		p.Mark, _ = mark(file, p.Offset) // likewise
	}
}
