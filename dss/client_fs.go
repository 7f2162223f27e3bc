// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
)

// FS returns the volume groups as a read-only file system. The name "data/base/1" refers to
// +data/base/1, and the root contains the groups in [ClientConfig.VolumeGroups]. The result
// implements fs.ReadDirFS, fs.StatFS, fs.ReadFileFS and fs.ReadLinkFS. Its errors are
// *fs.PathError, and the files that it opens are [*File].
func (c *Client) FS() FS {
	groups := slices.Sorted(slices.Values(c.s.cfg.VolumeGroups))
	return FS{c, slices.Compact(groups)}
}

// FS is the file system that [Client.FS] returns.
type FS struct {
	c      *Client
	groups []string
}

var _ interface {
	fs.ReadDirFS
	fs.StatFS
	fs.ReadFileFS
	fs.ReadLinkFS
} = FS{}

// failed wraps an error in an *fs.PathError, as users of fs.FS expect.
func failed(op, name string, err error) error {
	return &fs.PathError{Op: op, Path: name, Err: err}
}

// path converts a name to a DSS path. It returns "" for the root.
func (f FS) path(op, name string) (string, error) {
	if !fs.ValidPath(name) || strings.Contains(name, "\x00") {
		return "", failed(op, name, fs.ErrInvalid)
	}
	if name == "." {
		return "", nil
	}
	return "+" + name, nil
}

// rootInfo describes the synthetic root directory. DSS itself has no directory above the volume
// groups.
func rootInfo() FileInfo { return FileInfo{name: ".", kind: TypeDir} }

// Open opens a file or a directory.
func (f FS) Open(name string) (fs.File, error) {
	const op = "open"
	info, err := f.stat(op, name, f.c.Stat)
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return &dirFile{f: f, name: name, info: info}, nil
	}
	file, err := f.c.Open(context.Background(), "+"+name)
	if err != nil {
		return nil, failed(op, name, err)
	}
	return file, nil
}

// Stat describes a file. It follows links.
func (f FS) Stat(name string) (fs.FileInfo, error) {
	info, err := f.stat("stat", name, f.c.Stat)
	if err != nil {
		return nil, err
	}
	return info, nil
}

// Lstat describes a file. It does not follow links.
func (f FS) Lstat(name string) (fs.FileInfo, error) {
	info, err := f.stat("lstat", name, f.c.Lstat)
	if err != nil {
		return nil, err
	}
	return info, nil
}

func (f FS) stat(op, name string, ask func(context.Context, string) (FileInfo, error)) (FileInfo, error) {
	path, err := f.path(op, name)
	switch {
	case err != nil:
		return FileInfo{}, err
	case path == "":
		return rootInfo(), nil
	}
	info, err := ask(context.Background(), path)
	if err != nil {
		return FileInfo{}, failed(op, name, err)
	}
	return info, nil
}

// ReadDir lists a directory.
func (f FS) ReadDir(name string) ([]fs.DirEntry, error) {
	const op = "readdir"
	path, err := f.path(op, name)
	if err != nil {
		return nil, err
	}
	if path == "" {
		if len(f.groups) == 0 {
			return nil, failed(op, name, errors.New("the library cannot list volume groups, and ClientConfig.VolumeGroups is empty"))
		}
		entries := make([]fs.DirEntry, len(f.groups))
		for i, g := range f.groups {
			entries[i] = &groupEntry{f, g}
		}
		return entries, nil
	}
	entries, err := f.c.ReadDir(context.Background(), path)
	if err != nil {
		return nil, failed(op, name, err)
	}
	return entries, nil
}

// ReadFile reads a whole file.
func (f FS) ReadFile(name string) ([]byte, error) {
	file, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, failed("readfile", name, err)
	}
	if info.IsDir() {
		return nil, failed("readfile", name, ErrWrongType)
	}
	b, err := io.ReadAll(io.NewSectionReader(file.(*File), 0, info.Size()))
	if err != nil {
		return nil, failed("readfile", name, err)
	}
	return b, nil
}

// ReadLink returns a link's target relative to the link's directory, because an fs.FS cannot
// represent absolute paths.
func (f FS) ReadLink(name string) (string, error) {
	const op = "readlink"
	path, err := f.path(op, name)
	if err == nil && path == "" {
		err = failed(op, name, ErrWrongType)
	}
	if err != nil {
		return "", err
	}
	target, err := f.c.Readlink(context.Background(), path)
	if err != nil {
		return "", failed(op, name, err)
	}
	return relative(strings.Split(name, "/"), strings.Split(strings.TrimPrefix(target, "+"), "/")), nil
}

// relative returns the path of target, relative to the directory that contains the path "from".
func relative(from, target []string) string {
	for len(from) > 1 && len(target) > 1 && from[0] == target[0] {
		from, target = from[1:], target[1:]
	}
	return strings.Repeat("../", len(from)-1) + strings.Join(target, "/")
}

// groupEntry is a volume group in the root.
type groupEntry struct {
	f    FS
	name string
}

// Name returns the group's name.
func (e *groupEntry) Name() string { return e.name }

// IsDir returns true.
func (e *groupEntry) IsDir() bool { return true }

// Type returns fs.ModeDir.
func (e *groupEntry) Type() fs.FileMode { return fs.ModeDir }

// Info fetches the entry's file information from the server.
func (e *groupEntry) Info() (fs.FileInfo, error) { return e.f.Lstat(e.name) }

// dirFile is an open directory.
type dirFile struct {
	f       FS
	name    string
	info    FileInfo
	entries []fs.DirEntry
	read    bool
	closed  bool
}

var _ fs.ReadDirFile = (*dirFile)(nil)

// Stat returns the file information that was read when the directory was opened.
func (d *dirFile) Stat() (fs.FileInfo, error) {
	if d.closed {
		return nil, failed("stat", d.name, fs.ErrClosed)
	}
	return d.info, nil
}

// Read always fails for a directory.
func (d *dirFile) Read([]byte) (int, error) { return 0, failed("read", d.name, ErrWrongType) }

// ReadDir returns the next n entries, or all remaining entries if n <= 0.
func (d *dirFile) ReadDir(n int) ([]fs.DirEntry, error) {
	if d.closed {
		return nil, failed("readdir", d.name, fs.ErrClosed)
	}
	if !d.read {
		entries, err := d.f.ReadDir(d.name)
		if err != nil {
			return nil, err
		}
		d.entries, d.read = entries, true
	}
	if n <= 0 {
		n = len(d.entries)
	} else if len(d.entries) == 0 {
		return nil, io.EOF
	}
	n = min(n, len(d.entries))
	entries := d.entries[:n:n]
	d.entries = d.entries[n:]
	return entries, nil
}

// Close closes the directory.
func (d *dirFile) Close() error {
	if d.closed {
		return failed("close", d.name, fs.ErrClosed)
	}
	d.closed = true
	return nil
}
