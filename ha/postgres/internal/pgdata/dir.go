// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Errors that package postgres exports under the same names.
var (
	ErrForeignData = errors.New("data directory has unexpected contents and is left unchanged")
	ErrPermission  = errors.New("postgres: wrong owner or permissions")
)

// Dir is a data directory, its run directory, and the account that owns both.
type Dir struct {
	DataDir, RunDir string
	User            *command.User    // account that runs the server; nil for the current user
	UserName        string           // name of the account that owns the directories
	Owner           atomicfile.Owner // owner of created files
	Log             *zap.Logger
	// Superseded is the permit of a copy that is about to replace the data, which counts as broken meanwhile.
	// Unlike IncompleteMarker, it does not survive a crash. MarkComplete clears it.
	Superseded atomic.Pointer[custody.Permit]
}

// At returns another data directory of the same member.
func (d *Dir) At(dataDir string) *Dir {
	return &Dir{DataDir: dataDir, RunDir: d.RunDir, User: d.User, UserName: d.UserName, Owner: d.Owner, Log: d.Log}
}

// Path returns a path in the data directory.
func (d *Dir) Path(name string) string { return filepath.Join(d.DataDir, name) }

// RunPath returns a path in the run directory.
func (d *Dir) RunPath(name string) string { return filepath.Join(d.RunDir, name) }

// MakeRunDir creates the run directory.
func (d *Dir) MakeRunDir() error { return d.MakeDir(d.RunDir) }

// MakeDir creates a directory that only the server's user can access.
func (d *Dir) MakeDir(dir string) error { return engine.MakeDir(dir, d.Owner) }

// MakePrivate makes an existing directory private to the server's user.
func (d *Dir) MakePrivate(dir string) error {
	if d.User != nil {
		if err := os.Chown(dir, d.Owner.UID, d.Owner.GID); err != nil {
			return err
		}
	}
	return os.Chmod(dir, 0o700)
}

// ReadFile reads a file in the data directory whose content will be copied to another file there.
// It guards against links: a process running as root could otherwise follow a link and expose
// content that the server's user is not allowed to read.
func (d *Dir) ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && d.User != nil && !d.permits(info, 0o4) {
		err = fmt.Errorf("%w: user %s cannot read %s (mode %04o)", ErrPermission, d.UserName, path, info.Mode().Perm())
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(f)
}

// Write replaces a file of the data directory.
func (d *Dir) Write(name, text string) error { return d.WritePath(d.Path(name), text) }

// WritePath atomically replaces the file at an absolute path.
func (d *Dir) WritePath(path, text string) error {
	return atomicfile.Write(path, []byte(text), d.fileMode(path), d.Owner)
}

// fileMode returns the mode for a file that the engine creates.
func (d *Dir) fileMode(path string) fs.FileMode {
	if info, err := os.Stat(d.DataDir); err == nil && info.Mode().Perm()&0o050 == 0o050 && engine.Within(d.DataDir, path) {
		return 0o640 // initdb --allow-group-access: backup programs read all files
	}
	return 0o600
}

// setOwner sets the owner and, regardless of the umask, the mode of a newly created file.
func (d *Dir) setOwner(f *os.File) error {
	if err := f.Chmod(d.fileMode(f.Name())); err != nil || d.User == nil {
		return err
	}
	return f.Chown(d.Owner.UID, d.Owner.GID)
}

// CopyFile atomically copies a file into a directory.
func (d *Dir) CopyFile(path, dir, name string) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.CreateTemp(dir, ".new*")
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	if err == nil {
		err = d.setOwner(to)
	}
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err == nil {
		err = os.Rename(to.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(to.Name()))
	}
	return atomicfile.SyncDir(dir)
}

// lostFound is the lost+found directory at the root of a file system. PostgreSQL's programs treat a
// directory as non-empty if it contains lost+found (pg_check_dir in pgcheckdir.c), so the engine
// removes lost+found before running them. fsck recreates it when needed.
const lostFound = engine.LostFound

// MayClear reports whether the lost+found directory in dir may be removed. That directory is empty
// unless the file system was damaged. If it cannot be read, the only way to find out is to try
// removing it.
func MayClear(dir string) bool {
	entries, err := os.ReadDir(filepath.Join(dir, lostFound))
	return err != nil || len(entries) == 0
}

// Clear removes the contents of dir, so that PostgreSQL's programs consider it empty.
func Clear(dir string) error {
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer root.Close()
	return HeldDir{root}.Clear()
}

// contains reports whether a path is in the data directory.
func (d *Dir) contains(path string) bool { return engine.Within(d.DataDir, path) }

// MajorOf reads the major version of a data directory.
func MajorOf(dir string) (int, error) {
	path := filepath.Join(dir, "PG_VERSION")
	text, err := postmaster.ReadFile(path)
	if err != nil {
		return 0, err
	}
	major, err := LeadingInt(string(text))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return major, nil
}

// LeadingInt reads the decimal number that s begins with.
func LeadingInt(s string) (int, error) {
	n := 0
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	v, err := strconv.Atoi(s[:n])
	if err != nil {
		return 0, fmt.Errorf("version %q: want a number", strings.TrimSpace(s))
	}
	return v, nil
}
