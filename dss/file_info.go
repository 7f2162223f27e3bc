// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"bytes"
	"context"
	"encoding/binary"
	"io/fs"
	"time"
)

// FileInfo describes a file in a volume group. It is comparable and implements [fs.FileInfo].
type FileInfo struct {
	name             string
	kind             FileType
	size, allocated  int64
	created, updated time.Time
}

var _ fs.FileInfo = FileInfo{}

// Name returns the last element of the requested path.
func (i FileInfo) Name() string { return i.name }

// Size returns the number of bytes of content written to the file.
func (i FileInfo) Size() int64 { return i.size }

// Allocated returns the number of bytes that the file occupies on the volumes.
func (i FileInfo) Allocated() int64 { return i.allocated }

// Type returns the file's type.
func (i FileInfo) Type() FileType { return i.kind }

// Mode returns the type with fixed permissions. DSS has no permissions; only the server's user can
// access its files.
func (i FileInfo) Mode() fs.FileMode {
	switch i.kind {
	case TypeDir:
		return fs.ModeDir | 0o700
	case TypeLink:
		return fs.ModeSymlink | 0o777
	}
	return 0o600
}

// ModTime returns the time of the last content change, to the second.
func (i FileInfo) ModTime() time.Time { return i.updated }

// Created returns the creation time, to the second.
func (i FileInfo) Created() time.Time { return i.created }

// IsDir reports whether the file is a directory.
func (i FileInfo) IsDir() bool { return i.kind == TypeDir }

// Sys returns nil.
func (i FileInfo) Sys() any { return nil }

// String formats the file like ls -l.
func (i FileInfo) String() string { return fs.FormatFileInfo(i) }

// fileType translates dss_item_type_t. The values 3 and 4 are links with a known target type.
func fileType(t uint32) FileType {
	if t >= uint32(numTypes) {
		return TypeLink
	}
	return FileType(t)
}

// parseInfo parses a dss_stat_t. It uses the file name that the library reports. For a link, the
// library reports the target's name.
func parseInfo(op, path string, b []byte) (FileInfo, error) {
	if len(b) < statSize {
		return FileInfo{}, wrap(op, path, ErrOutput)
	}
	number := func(at int) int64 { return int64(binary.NativeEndian.Uint64(b[at:])) }
	name, _, _ := bytes.Cut(b[32:96], []byte{0})
	return FileInfo{
		name: string(name), kind: fileType(binary.NativeEndian.Uint32(b[96:])),
		allocated: number(0), size: number(8), created: time.Unix(number(16), 0), updated: time.Unix(number(24), 0),
	}, nil
}

// dirEntry is an entry of a directory that was listed.
type dirEntry struct {
	c         *Client
	dir, name string
	kind      FileType
}

// Name returns the entry's name.
func (e *dirEntry) Name() string { return e.name }

// IsDir reports whether the entry is a directory.
func (e *dirEntry) IsDir() bool { return e.kind == TypeDir }

// Type returns the type bits of the entry's mode.
func (e *dirEntry) Type() fs.FileMode { return FileInfo{kind: e.kind}.Mode().Type() }

// Info fetches the entry's file information from the server.
func (e *dirEntry) Info() (fs.FileInfo, error) {
	info, err := e.c.Lstat(context.Background(), e.dir+"/"+e.name)
	if err != nil {
		return nil, err
	}
	return info, nil
}

// String formats the entry like ls.
func (e *dirEntry) String() string { return fs.FormatDirEntry(e) }
