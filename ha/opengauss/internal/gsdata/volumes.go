// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/engine"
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
