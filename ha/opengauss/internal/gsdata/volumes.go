// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// CheckVolumes returns an error if a tablespace or the WAL directory is missing.
func (d *Dir) CheckVolumes() error { return engine.CheckVolumes(d.DataDir, walDir) }

// createWALTarget creates the directory that pg_xlog links to. gs_ctl cannot build without it
// (pg_build.cpp: delete_datadir).
func (d *Dir) createWALTarget() error {
	dir, err := os.Readlink(d.Path(walDir))
	if err != nil || !filepath.IsAbs(dir) {
		return nil // the WAL is inside the data directory
	}
	return d.MakeDir(dir)
}

// CheckOnlyWAL returns an error if pg_xlog links to a directory that also has other files, because a build
// empties that directory (pg_build.cpp: delete_datadir).
func (d *Dir) CheckOnlyWAL() error {
	dir, err := os.Readlink(d.Path(walDir))
	if err != nil {
		return nil // the WAL is inside the data directory
	}
	entries, _ := os.ReadDir(d.Path(walDir)) // gs_ctl cannot delete what cannot be listed
	for _, entry := range entries {
		if entry.Name() != engine.LostFound && !walfile.IsServerEntry(entry) {
			return fmt.Errorf("a build would delete %s, which is not WAL; move it out of the directory to which %s links", filepath.Join(dir, entry.Name()), walDir)
		}
	}
	return nil
}

// UnlinkDirectories removes the links from the data directory to other directories, such as an archive. A full
// build would delete each link together with its target (pg_build.cpp: DeleteSubDataDir).
func (d *Dir) UnlinkDirectories() error {
	kept := []string{walDir, "pg_log", "pg_location", "full_upgrade_bak"}
	entries, err := os.ReadDir(d.DataDir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		path := d.Path(entry.Name())
		if entry.Type()&fs.ModeSymlink == 0 || slices.Contains(kept, entry.Name()) {
			continue
		}
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			continue
		}
		target, _ := os.Readlink(path) // only for the log
		d.Log.Warn("removing a link so that the full build does not delete the linked directory", zap.String("link", path), zap.String("directory", target))
		if err := atomicfile.Remove(path); err != nil {
			return err
		}
	}
	return nil
}
