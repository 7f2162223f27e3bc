// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// CopyOut copies a file, or a directory recursively, to a local path that must not exist. It
// returns the number of files and links copied. Modification times and links are preserved.
//
// An entry that cannot be read completely is skipped and named in the error, and the rest is still
// copied. No partial files are left behind.
func (f *FS) CopyOut(ctx context.Context, name, to string) (files int, err error) {
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) {
		return 0, errors.Join(err, fmt.Errorf("cannot copy to %s: %w", to, fs.ErrExist))
	}
	var left []error
	err = fs.WalkDir(f, name, func(at string, d fs.DirEntry, err error) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		below, wrong := filepath.Rel(filepath.FromSlash(name), filepath.FromSlash(at))
		if err = errors.Join(err, wrong); err == nil {
			err = f.copyEntry(ctx, at, d, filepath.Join(to, below))
		}
		if err != nil {
			left = append(left, err)
		} else if !d.IsDir() {
			files++
		}
		return nil // continue with the readable entries of a damaged directory
	})
	return files, errors.Join(append(left, err)...)
}

// CopyFile writes a file's content to w. It stops when ctx is done.
func (f *FS) CopyFile(ctx context.Context, name string, w io.Writer) error {
	in, err := f.Open(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, cancelReader{ctx, in})
	return errors.Join(err, in.Close())
}

func (f *FS) copyEntry(ctx context.Context, at string, d fs.DirEntry, to string) error {
	switch d.Type() {
	case fs.ModeDir:
		return os.Mkdir(to, 0o700)
	case fs.ModeSymlink:
		target, err := f.ReadLink(at)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	info, err := f.Stat(at)
	if err != nil {
		return err
	}
	part, err := os.CreateTemp(filepath.Dir(to), "."+filepath.Base(to)+".*")
	if err != nil {
		return err
	}
	if err = errors.Join(f.CopyFile(ctx, at, part), part.Close()); err == nil {
		err = os.Chtimes(part.Name(), info.ModTime(), info.ModTime())
	}
	if err == nil {
		err = os.Rename(part.Name(), to)
	}
	if err != nil {
		return errors.Join(err, os.Remove(part.Name()))
	}
	return nil
}

// cancelReader is a reader that fails once its context is done.
type cancelReader struct {
	ctx context.Context
	io.Reader
}

// Read reads from the underlying reader unless the context is done.
func (s cancelReader) Read(b []byte) (int, error) {
	if s.ctx.Err() != nil {
		return 0, context.Cause(s.ctx)
	}
	return s.Reader.Read(b)
}
