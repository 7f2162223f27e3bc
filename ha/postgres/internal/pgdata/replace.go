// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// MustCopyInPlace reports whether the data directory cannot be swapped for another, because it is a
// mount point or parts of it are stored elsewhere. It also reports true if there is no data to
// preserve.
func (d *Dir) MustCopyInPlace(data bool) (bool, error) {
	if err := d.MakeRunDir(); err != nil {
		return false, err
	}
	walDir, err := os.Readlink(d.Path("pg_wal"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EINVAL) {
		return false, err
	}
	spaces, err := d.Tablespaces()
	if err != nil {
		return false, err
	}
	mounted, err := d.mounted()
	if info, lerr := os.Lstat(d.DataDir); lerr == nil && info.Mode()&fs.ModeSymlink != 0 {
		mounted = true // copy in place, so that the data stays at the link's target
	}
	return !data || mounted || walDir != "" || len(spaces) > 0, err
}

// mounted reports whether the data directory is on a different file system from its parent or the
// run directory, in which case a rename cannot replace it.
func (d *Dir) mounted() (bool, error) {
	var devices []uint64
	for _, dir := range []string{filepath.Dir(d.DataDir), d.RunDir, d.DataDir} {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return false, err
		}
		if st, ok := posix.StatOf(info); ok {
			devices = append(devices, st.Device)
		}
	}
	for _, device := range devices {
		if device != devices[0] {
			return true, nil
		}
	}
	return false, nil
}

// Subdirectories of the run directory. stagingDir receives a new copy of the data, and replacedDir
// holds the old data during the swap.
const stagingDir, replacedDir = "copy", "old"

// PrepareStaging removes the remains of an earlier copy and returns an empty directory for the
// next one.
func (d *Dir) PrepareStaging() (string, error) {
	for _, name := range []string{stagingDir, replacedDir} {
		if err := os.RemoveAll(d.RunPath(name)); err != nil {
			return "", err
		}
	}
	return d.RunPath(stagingDir), d.MakeDir(d.RunPath(stagingDir))
}

// SwapInStaging marks the data as incomplete and replaces it with the finished copy in the staging
// directory. The source argument is the address of the server that was copied.
func (d *Dir) SwapInStaging(permit custody.Permit, source string) error {
	if err := permit.Check(custody.Copy); err != nil {
		return err
	}
	if err := d.MarkIncomplete("swap for a copy of " + source); err != nil {
		return err
	}
	if err := os.Rename(d.DataDir, d.RunPath(replacedDir)); err != nil {
		return err
	}
	if err := os.Rename(d.RunPath(stagingDir), d.DataDir); err != nil {
		return err
	}
	for _, dir := range []string{filepath.Dir(d.DataDir), d.RunDir} {
		if err := atomicfile.SyncDir(dir); err != nil {
			return err
		}
	}
	return os.RemoveAll(d.RunPath(replacedDir))
}

// AllowGroup grants group access to a copied data directory if the files inside are group-readable.
// pg_basebackup copies the upstream's permissions for everything except the directory itself.
func AllowGroup(dir string) error {
	info, err := os.Stat(filepath.Join(dir, "base"))
	if err != nil || info.Mode().Perm()&0o050 != 0o050 {
		return err
	}
	return os.Chmod(dir, 0o750)
}
