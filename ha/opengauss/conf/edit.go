// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Open reads the file at path. A symbolic link is followed.
func Open(path string) (*File, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("conf: %w", err)
	}
	return Parse(path, string(text)), nil
}

// Save atomically writes the file back to the path from which [Open] read it, under gs_guc's lock.
// Readers see either the old or the new content, even after a crash. Save waits for the lock until
// ctx is done.
//
// It writes nothing and returns an error if:
//   - another process holds the lock ([ErrLocked]);
//   - the file has changed since it was read ([ErrChanged]);
//   - the server could not parse the result ([ErrSyntax]);
//   - an included file would override the change ([ErrOverridden]);
//   - the data directory is being built ([ErrBuilding]).
//
// A server ignores a reload while the lock is held. The lock is free when Save returns, so send
// SIGHUP afterwards and query the server for the values that it applied.
//
// Like gs_guc, ALTER SYSTEM and the server, Save locks a file that has the same name plus .lock.
// That file is left in place. If it were removed, a process waiting on the old file and a process
// that creates a new one could both hold the lock. The lock file is 1 KiB long, and its content has
// no meaning.
func (f *File) Save(ctx context.Context) error {
	text := f.String()
	err := replace(ctx, f.name, func(current string) (string, error) {
		if current != f.origin {
			return "", fmt.Errorf("%w: %s", ErrChanged, f.name)
		}
		return text, f.check()
	})
	if err == nil {
		f.origin = text
	}
	return err
}

// Edit reads the file at path, changes it and saves it, all under gs_guc's lock. It fails in the
// same cases as [File.Save]. If the change function returns an error, Edit returns that error.
// Nothing is written in that case, or if the function leaves the file as it was.
func Edit(ctx context.Context, path string, change func(*File) error) error {
	return replace(ctx, path, func(current string) (string, error) {
		f := Parse(path, current)
		if err := change(f); err != nil {
			return "", err
		}
		if f.String() == current {
			return current, nil
		}
		return f.String(), f.check()
	})
}

// check rejects a file that the server could not parse, or in which an included file would override
// a change.
func (f *File) check() error {
	if err := f.Err(); err != nil {
		return err
	}
	whole, err := LoadFunc(f.name, func(path string) ([]byte, error) {
		if path == f.name {
			return []byte(f.String()), nil
		}
		return os.ReadFile(path)
	})
	if err != nil {
		return err
	}
	was := Parse(f.name, f.origin)
	for s := range f.Settings() {
		want, _ := f.Get(s.Name)
		if is, _ := s.IsInclude(); is || want != s {
			continue
		}
		if old, ok := was.Get(s.Name); ok && old.Value == want.Value {
			continue // not changed
		}
		if got, ok := whole.Get(s.Name); ok && got.Value != want.Value {
			return fmt.Errorf("%w: %s: %s is set again in %s, line %d", ErrOverridden, f.name, s.Name, got.File, got.Line)
		}
	}
	return nil
}

// replace rewrites a file with the result of applying the change function to its content. It holds
// the lock from before the first read until the new file is in place.
func replace(ctx context.Context, path string, change func(current string) (string, error)) (err error) {
	defer func() {
		// The errors of this package already name the file.
		own := []error{ErrLocked, ErrChanged, ErrSyntax, ErrOverridden, ErrBuilding}
		if err != nil && !slices.ContainsFunc(own, func(e error) bool { return errors.Is(err, e) }) {
			err = fmt.Errorf("conf: cannot write %s: %w", path, err)
		}
	}()
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	if err := notBuilding(filepath.Dir(target)); err != nil {
		return err
	}
	info, err := os.Stat(target)
	if err != nil {
		return err
	}
	unlock, err := lock(ctx, path+".lock", atomicfile.OwnerOf(info))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	err = atomicfile.Edit(target, func(current string) (string, error) {
		if current == "" && wasInterrupted(target) {
			return "", fmt.Errorf("%w: %s is empty but its backup is not; a tool was interrupted while writing the file", ErrChanged, path)
		}
		return change(current)
	})
	if errors.Is(err, atomicfile.ErrChanged) {
		return fmt.Errorf("%w: %s", ErrChanged, path)
	}
	return err
}

// wasInterrupted reports whether an empty file has a non-empty backup, which indicates an
// interrupted write. gs_guc performs the same check (do_gucset in pg_guc.cpp).
func wasInterrupted(path string) bool {
	for _, suffix := range []string{".guc.bak", ".bak"} {
		if info, err := os.Stat(path + suffix); err == nil && info.Size() > 0 {
			return true
		}
	}
	return false
}

// notBuilding returns an error if gs_ctl is copying the data directory. gs_guc also refuses to edit
// files during such a copy.
func notBuilding(dir string) error {
	mark := filepath.Join(dir, "build_completed.start")
	if _, err := os.Stat(mark); err == nil {
		return fmt.Errorf("%w: %s exists", ErrBuilding, mark)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := os.ReadFile(filepath.Join(dir, "gs_build.pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if pid := strings.TrimSpace(string(text)); isAlive(pid) {
		return fmt.Errorf("%w: process %s is building %s", ErrBuilding, pid, dir)
	}
	return nil
}
