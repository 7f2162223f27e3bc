// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// The audit trail and the logs are not in the WAL, so this host has their only copy.

// The default values of audit_directory and log_directory.
const (
	DefaultAuditDir = "pg_audit"
	DefaultLogDir   = "pg_log"
)

const auditName = "gausskit-audit"

// AuditDir returns the directory for the member's audit trail, which no build, backup or restore touches.
func (d *Dir) AuditDir() string { return d.Lasting(auditName) }

// IsAuditDir reports whether a value of audit_directory is the [Dir.AuditDir] of some member.
func IsAuditDir(value string) bool {
	return filepath.IsAbs(value) && strings.HasSuffix(value, auditName)
}

// Lasting returns a path in the run directory, or beside the data directory if a reboot empties the former.
func (d *Dir) Lasting(name string) string {
	if engine.Within("/run", d.RunDir) || engine.Within("/var/run", d.RunDir) {
		return d.DataDir + "." + name
	}
	return d.RunPath(name)
}

// Locate returns the directory that a setting names, and reports whether the server reaches it through the data directory.
func (d *Dir) Locate(value string) (path string, inside bool) {
	if path = filepath.Clean(value); !filepath.IsAbs(path) {
		path = d.Path(path)
	}
	return path, engine.ResolvesWithin(d.DataDir, path)
}

// LinkedElsewhere returns the real place of a path in the data directory, or "" if that is in the data directory too.
func (d *Dir) LinkedElsewhere(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil || engine.ResolvesWithin(d.DataDir, target) {
		return ""
	}
	return target
}

// HasRecords reports whether a directory has a file that is not empty. It is false for a link, and for a directory that
// also has the database.
func HasRecords(dir string) (found bool, err error) {
	if database, err := engine.Exists(filepath.Join(dir, "PG_VERSION")); database || err != nil {
		return false, err
	}
	err = walkRecords(dir, func(_ string, info fs.FileInfo) error {
		found = found || (info.Mode().IsRegular() && info.Size() > 0)
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return found, err
}

func walkRecords(dir string, visit func(path string, info fs.FileInfo) error) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if filepath.Base(path) == engine.LostFound {
			return filepath.SkipDir
		} else if err != nil {
			return err
		}
		return visit(path, info)
	})
}

// MoveRecords moves a directory to a path that does not exist yet. After a failure or a crash, one of the two is complete.
// Between volumes it fails with [syscall.EXDEV], unless mayCopy is true.
func (d *Dir) MoveRecords(from, to string, mayCopy bool) error {
	if err := d.MakeDir(d.RunDir); err != nil {
		return err
	}
	return privilege.As(d.Owner, func() error {
		err := os.Rename(from, to)
		if mayCopy && (errors.Is(err, syscall.EXDEV) || errors.Is(err, syscall.EBUSY)) { // the latter for a mount point
			return moveByCopy(from, to)
		} else if err != nil {
			return err
		}
		return atomicfile.SyncDir(filepath.Dir(to))
	})
}

func moveByCopy(from, to string) error {
	if err := copyEntry(from, to); err != nil {
		return err
	}
	return emptyDir(from)
}

func copyRecords(from, to string) error {
	var dirs []string
	err := walkRecords(from, func(path string, info fs.FileInfo) error {
		target := to + strings.TrimPrefix(path, from)
		switch {
		case info.IsDir():
			dirs = append(dirs, target)
			return os.Mkdir(target, 0o700)
		case info.Mode().IsRegular():
			return copyRecord(path, target, info)
		case info.Mode()&fs.ModeSymlink != 0:
			link, err := os.Readlink(path)
			if err != nil {
				return err
			}
			return os.Symlink(link, target)
		}
		return fmt.Errorf("cannot copy %s: not a regular file", path)
	})
	for _, dir := range dirs {
		err = errors.Join(err, atomicfile.SyncDir(dir))
	}
	return err
}

func copyRecord(from, to string, info fs.FileInfo) (err error) {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	if _, err := io.Copy(target, source); err != nil {
		return err
	}
	if err := os.Chtimes(to, info.ModTime(), info.ModTime()); err != nil {
		return err
	}
	return target.Sync()
}

// RemoveCopiedAudit removes the audit records that a build or a backup has brought from another member.
func (d *Dir) RemoveCopiedAudit() error {
	path := d.Path(DefaultAuditDir)
	if info, err := os.Lstat(path); err != nil || !info.IsDir() {
		return atomicfile.Remove(path)
	}
	return privilege.As(d.Owner, func() error { return emptyDir(path) }) // it may be a mount point
}
