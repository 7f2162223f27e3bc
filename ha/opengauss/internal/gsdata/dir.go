// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Files in the data directory.
const (
	ConfFile        = "postgresql.conf"
	HBAFile         = "pg_hba.conf"
	ControlFile     = "global/pg_control"
	PIDFile         = "postmaster.pid"
	TablespaceLinks = "pg_tblspc"
	// BuildMarker exists during an unfinished build (backup.cpp, pg_rewind.cpp), and prevents the
	// server from starting.
	BuildMarker = "build_completed.start"
)

// Dir is a data directory, its run directory, and the account that owns both.
type Dir struct {
	DataDir, RunDir string
	UserName        string           // name of the account that runs the server
	Owner           atomicfile.Owner // owner of created files
	Log             *zap.Logger
}

// Path returns the path of a file in the data directory.
func (d *Dir) Path(name string) string { return filepath.Join(d.DataDir, name) }

// RunPath returns the path of a file in the run directory.
func (d *Dir) RunPath(name string) string { return filepath.Join(d.RunDir, name) }

// MakeDir creates a directory that only the server's user can access.
func (d *Dir) MakeDir(dir string) error { return engine.MakeDir(dir, d.Owner) }

// MakePrivate makes the existing data directory private to the server's user.
func (d *Dir) MakePrivate() error {
	if d.Owner.Set {
		if err := os.Chown(d.DataDir, d.Owner.UID, d.Owner.GID); err != nil {
			return err
		}
	}
	return os.Chmod(d.DataDir, 0o700)
}

// Write atomically replaces the file at path with one that only the server's user can access.
func (d *Dir) Write(path string, content []byte) error {
	return atomicfile.Write(path, content, 0o600, d.Owner)
}

// Empty removes the contents of the data directory, but not the directory itself. It stays in that directory if a
// volume is mounted over it meanwhile.
func (d *Dir) Empty() error { return emptyDir(d.DataDir) }

func emptyDir(dir string) error {
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer root.Close()
	entries, err := fs.ReadDir(root.FS(), ".")
	for _, entry := range entries {
		if entry.Name() != engine.LostFound {
			err = errors.Join(err, root.RemoveAll(entry.Name()))
		}
	}
	return err
}

// WrittenSinceStart reports whether the running server has written a file in the data directory,
// that is, whether the file is newer than the pid file.
func (d *Dir) WrittenSinceStart(name string) bool {
	file, fileErr := os.Stat(d.Path(name))
	started, pidErr := os.Stat(d.Path(PIDFile))
	return fileErr == nil && pidErr == nil && file.ModTime().After(started.ModTime())
}

// IsGone reports whether the data directory is known not to exist.
func (d *Dir) IsGone() bool {
	_, err := os.Stat(d.DataDir)
	return errors.Is(err, fs.ErrNotExist)
}

// Read returns the content of a file in the data directory.
func (d *Dir) Read(name string) ([]byte, error) { return os.ReadFile(d.Path(name)) }

// Remove removes a file from the data directory, if it exists.
func (d *Dir) Remove(name string) error { return atomicfile.Remove(d.Path(name)) }
