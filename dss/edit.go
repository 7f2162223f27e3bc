// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// These errors are returned by [EditInst] and [EditVGs], and can be tested with errors.Is.
var (
	// ErrChanged means that another program changed the file during the edit. Nothing was written.
	ErrChanged = errors.New("dss: file was modified concurrently")
	// ErrLocked means that another process using this package is editing a file in the directory.
	// Nothing was written.
	ErrLocked = errors.New("dss: directory is locked")
)

// EditInst reads dss_inst.ini at path, changes it and replaces it atomically: readers see either
// the old or the new content, even after a crash. Symbolic links are followed, and the owner and
// permissions are preserved.
//
// It writes nothing and returns an error if:
//   - change returns an error, which is returned unchanged;
//   - the result has a problem other than a warning ([Inst.Lint], [Problems]);
//   - the file has changed since it was read ([ErrChanged]);
//   - another process is still editing a file in that directory with this
//     function when ctx is done ([ErrLocked]).
//
// A running dssserver does not reread the file. "dsscmd setcfg" rewrites it from the server's
// memory, which discards all edits made since the server started, including comment lines. While
// the server is running, use setcfg for the parameters that support it ([ApplySetcfg]), and edit
// the others only when it is stopped.
func EditInst(ctx context.Context, path string, target Target, change func(*Inst) error) error {
	return replace(ctx, path, func(current string) (string, error) {
		c := loadInst(path, current)
		if err := change(c); err != nil {
			return "", err
		}
		text := c.String()
		if text == current {
			return text, nil
		}
		after := ParseInst(c.name, text)
		after.included, after.failed = c.included, c.failed
		return text, after.Lint(target).Fatal().Err()
	})
}

// EditVGs reads dss_vg_conf.ini at path, changes it and writes it back, as
// [EditInst] does. The file must be the same on all instances.
func EditVGs(ctx context.Context, path string, change func(*VGs) error) error {
	return replace(ctx, path, func(current string) (string, error) {
		v := ParseVGs(path, current)
		if err := change(v); err != nil {
			return "", err
		}
		text := v.String()
		if text == current {
			return text, nil
		}
		return text, v.Lint().Fatal().Err()
	})
}

// replace reads a file, passes its content to the change function and writes the result back.
// Errors of this package already name the file, so only the others are wrapped.
func replace(ctx context.Context, path string, change func(current string) (string, error)) (err error) {
	defer func() {
		_, invalid := errors.AsType[Problems](err)
		if err != nil && !invalid && !errors.Is(err, ErrChanged) && !errors.Is(err, ErrLocked) {
			err = fmt.Errorf("dss: cannot edit %s: %w", path, err)
		}
	}()
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	unlock, err := lockDir(ctx, filepath.Dir(target))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if err := atomicfile.Edit(target, change); !errors.Is(err, atomicfile.ErrChanged) {
		return err
	}
	return fmt.Errorf("%w: %s", ErrChanged, path)
}
