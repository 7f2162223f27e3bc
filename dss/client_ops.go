// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"io/fs"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// Mkdir creates a directory. Its parent must exist. A name has at most 63 bytes and consists of
// letters, digits, ".", "_" and "-".
func (c *Client) Mkdir(ctx context.Context, path string) error {
	return c.byPath(ctx, "mkdir", dsscall.Call{Op: dsscall.OpMkdir, A: path})
}

// Mkfile creates an empty file. Writes through this package leave no gaps that expose old volume
// content; see [File.WriteAt].
//
// If the zeroed argument is true, the server tracks which 8 KiB pages were written, so that
// unwritten pages read as zeros even for programs that leave gaps, such as a database. Tracking
// slows down other clients, because some writes lock the whole volume group for seconds: the first
// write to such a file, and one in every few hundred writes that extend it. Servers before 6.0.0 do
// not track pages. [Client.Create] creates files without tracking.
func (c *Client) Mkfile(ctx context.Context, path string, zeroed bool) error {
	var flags int32
	if zeroed {
		flags = -1 << 31 // DSS_FILE_FLAG_INNER_INITED
	}
	return c.byPath(ctx, "create", dsscall.Call{Op: dsscall.OpCreate, A: path, Flags: flags})
}

// Remove removes a file, a link or an empty directory. For a link it removes the link itself,
// whereas DSS's own file removal would remove the target.
func (c *Client) Remove(ctx context.Context, path string) error {
	info, err := c.Lstat(ctx, path)
	if err != nil {
		return err
	}
	op := dsscall.OpRemove
	switch info.Type() {
	case TypeDir:
		op = dsscall.OpRmdir
	case TypeLink:
		op = dsscall.OpUnlink
	}
	return c.byPath(ctx, "remove", dsscall.Call{Op: op, A: path})
}

// Rename renames a file within its directory, replacing any file that has the new name. DSS cannot
// rename directories. If this client has the file open, the open [File] uses the new name from then
// on.
func (c *Client) Rename(ctx context.Context, from, to string) error {
	if err := checkPaths("rename", from, to); err != nil {
		return err
	}
	_, err := c.do(ctx, "rename", from, dsscall.Call{Op: dsscall.OpRename, A: from, B: to})
	if err == nil {
		c.s.renamed(from, to)
	}
	return err
}

// Symlink creates a link to target, which need not exist.
func (c *Client) Symlink(ctx context.Context, target, path string) error {
	if err := checkPaths("symlink", target, path); err != nil {
		return err
	}
	_, err := c.do(ctx, "symlink", path, dsscall.Call{Op: dsscall.OpSymlink, A: target, B: path})
	return err
}

// Readlink returns the target of a link. If the path is not a link or does not exist, the error
// matches [ErrWrongType], because DSS does not distinguish the two.
func (c *Client) Readlink(ctx context.Context, path string) (string, error) {
	if err := checkPaths("readlink", path); err != nil {
		return "", err
	}
	r, err := c.do(ctx, "readlink", path, dsscall.Call{Op: dsscall.OpReadlink, A: path})
	return string(r.Data), err
}

// Stat describes a file. It follows links.
func (c *Client) Stat(ctx context.Context, path string) (FileInfo, error) {
	return c.stat(ctx, "stat", path, dsscall.OpStat)
}

// Lstat describes a file. It does not follow links.
func (c *Client) Lstat(ctx context.Context, path string) (FileInfo, error) {
	return c.stat(ctx, "lstat", path, dsscall.OpLstat)
}

func (c *Client) stat(ctx context.Context, op, path string, call dsscall.Op) (FileInfo, error) {
	if err := checkPaths(op, path); err != nil {
		return FileInfo{}, err
	}
	r, err := c.do(ctx, op, path, dsscall.Call{Op: call, A: path})
	if err != nil {
		return FileInfo{}, err
	}
	info, err := parseInfo(op, path, r.Data)
	info.name = baseName(path)
	return info, err
}

// ReadDir lists a directory, sorted by name. Each entry's Info method queries the server.
func (c *Client) ReadDir(ctx context.Context, path string) ([]fs.DirEntry, error) {
	const op = "readdir"
	if err := checkPaths(op, path); err != nil {
		return nil, err
	}
	r, err := c.do(ctx, op, path, dsscall.Call{Op: dsscall.OpReadDir, A: path})
	if err != nil {
		return nil, err
	}
	entries := []fs.DirEntry{}
	for b := r.Data; len(b) > 0; {
		n := 2
		if len(b) >= 2 {
			n += int(b[1])
		}
		if len(b) < n {
			return nil, wrap(op, path, ErrOutput)
		}
		e := &dirEntry{c: c, dir: strings.TrimSuffix(path, "/"), name: string(b[2:n]), kind: fileType(uint32(b[0]))}
		entries = append(entries, e)
		b = b[n:]
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, nil
}

// byPath makes a call that returns only success or failure.
func (c *Client) byPath(ctx context.Context, op string, call dsscall.Call) error {
	if err := checkPaths(op, call.A); err != nil {
		return err
	}
	_, err := c.do(ctx, op, call.A, call)
	return err
}

// baseName returns the last element of a path, without the + of a volume group.
func baseName(path string) string {
	path = strings.TrimRight(path, "/")
	return strings.TrimPrefix(path[strings.LastIndexByte(path, '/')+1:], "+")
}
