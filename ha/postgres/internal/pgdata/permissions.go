// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Permission bits that are cleared before the server starts.
const (
	forbiddenPrivate fs.FileMode = 0o077 // keys, the password file, and data without group access
	forbiddenShared  fs.FileMode = 0o027 // data that the group may read (initdb --allow-group-access)
	forbiddenWrite   fs.FileMode = 0o022 // the run directory: clients may have been given access to the socket
)

func (d *Dir) restricter() engine.Restricter {
	return engine.Restricter{UID: d.Owner.UID, Log: d.Log}
}

// RepairPermissions removes any permissions that would make the server or libpq reject the data
// directory or one of the private keys. Relative paths are resolved against the data directory.
func (d *Dir) RepairPermissions(keys ...string) error {
	r := d.restricter()
	surplus := forbiddenPrivate
	if d.groupReads() {
		surplus = forbiddenShared
	}
	if err := errors.Join(r.Tree(d.DataDir, surplus), r.Tree(d.RunDir, forbiddenWrite)); err != nil {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	for _, key := range keys {
		if key == "" {
			continue
		}
		if !filepath.IsAbs(key) {
			key = d.Path(key)
		}
		if err := r.File(key, forbiddenPrivate); err != nil {
			d.Log.Warn(err.Error()) // the key may be unused; if it is used, the server's own error names the file
		}
	}
	return nil
}

// groupReads reports whether the group must keep its read access to the data directory. It must if
// the directory already has a mode that the server accepts, or if the files inside are
// group-readable too.
func (d *Dir) groupReads() bool {
	if top, err := os.Stat(d.DataDir); err == nil && top.Mode().Perm()&forbiddenShared == 0 {
		return true
	}
	base, err := os.Stat(d.Path("base"))
	return err == nil && base.Mode().Perm()&0o050 == 0o050
}

// CheckOwner checks that a file belongs to the server's user.
func (d *Dir) CheckOwner(path string, info fs.FileInfo) error {
	st, ok := posix.StatOf(info)
	if ok && int(st.UID) != d.Owner.UID {
		return fmt.Errorf("%w: %s belongs to uid %d, but the server runs as %s (uid %d)", ErrPermission, path, st.UID, d.UserName, d.Owner.UID)
	}
	return nil
}

// CheckAccess checks that the server's user can traverse every directory down to path. Temporary
// directories created by root are inaccessible to other users.
func (d *Dir) CheckAccess(path string) error {
	if d.User == nil {
		return nil
	}
	for dir := path; ; dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err == nil && !d.mayEnter(info) {
			return fmt.Errorf("%w: user %s cannot enter %s (mode %04o)", ErrPermission, d.UserName, dir, info.Mode().Perm())
		}
		if dir == "/" {
			return nil
		}
	}
}

// CheckParents checks that the server's user can traverse the path to the data directory, as far as
// that path exists.
func (d *Dir) CheckParents() error {
	if !filepath.IsAbs(d.DataDir) || d.DataDir == "/" {
		return nil // Validate reports this
	}
	if _, err := os.Stat(d.DataDir); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	return d.CheckAccess(filepath.Dir(d.DataDir))
}

func (d *Dir) mayEnter(info fs.FileInfo) bool { return d.permits(info, 0o1) }

// permits reports whether the server's user has the given permission on a file.
func (d *Dir) permits(info fs.FileInfo, right fs.FileMode) bool {
	st, ok := posix.StatOf(info)
	mode := info.Mode().Perm()
	switch {
	case !ok:
		return true
	case st.UID == d.User.UID:
		return mode&(right<<6) != 0
	case st.GID == d.User.GID || slices.Contains(d.User.Groups, st.GID):
		return mode&(right<<3) != 0
	}
	return mode&right != 0
}

// ChownAll makes the server's user the owner of all files in the data directory. pg_rewind fails
// partway through on a file that it cannot write, such as a certificate installed by root.
func (d *Dir) ChownAll() error {
	if d.User == nil {
		return nil // only root can change ownership
	}
	return filepath.WalkDir(d.DataDir+"/", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil || d.CheckOwner(path, info) == nil {
			return err
		}
		return os.Lchown(path, d.Owner.UID, d.Owner.GID)
	})
}

// CheckPassFile rejects a password file that libpq would ignore.
func (d *Dir) CheckPassFile(file string) error {
	if err := d.restricter().File(file, forbiddenPrivate); err != nil {
		return fmt.Errorf("%w: password file: %w", ErrPermission, err)
	}
	info, err := os.Stat(file)
	if err != nil {
		return fmt.Errorf("password file: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return fmt.Errorf("%w: password file %s has mode %04o, want 0600", ErrPermission, file, info.Mode().Perm())
	}
	if err := d.CheckAccess(filepath.Dir(file)); err != nil {
		return err
	}
	return d.CheckOwner(file, info)
}
