// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// A build deletes or overwrites whatever it does not know. The host's own entries therefore wait outside the data
// directory meanwhile.

const (
	keptName = "gausskit-kept"
	// smallFile is the size up to which a file also stays in place, because gs_ctl may need it, as it does a certificate.
	smallFile = 1 << 20
)

// KeepEntries saves the entries that a build would destroy, and that do not belong to the database. Those that an
// interrupted build has saved stay as they are. [Dir.PutBack] returns them.
func (d *Dir) KeepEntries(settings map[string]string, full bool) error {
	entries, err := os.ReadDir(d.DataDir)
	if err != nil {
		return err
	}
	kind := rewind
	if full {
		kind = fullCopy
	}
	for _, entry := range entries {
		g := d.groupOf(entry.Name(), settings)
		if g.fate == Database || g.fate == Disposable || g.spared&kind != 0 || engine.Within(d.Path(entry.Name()), d.RunDir) {
			continue
		}
		if err := d.keep(entry); err != nil {
			return fmt.Errorf("cannot save %s, which a build would delete: %w", d.Path(entry.Name()), err)
		}
	}
	return nil
}

func (d *Dir) keep(entry fs.DirEntry) error {
	from, to := d.Path(entry.Name()), filepath.Join(d.Lasting(keptName), entry.Name())
	info, err := entry.Info()
	if err != nil || isPresent(to) {
		return err
	}
	if !info.IsDir() && !info.Mode().IsRegular() && info.Mode()&fs.ModeSymlink == 0 {
		return nil // a socket or a pipe has no content
	}
	if err := d.MakeDir(d.RunDir); err != nil {
		return err
	}
	if err := d.MakeDir(filepath.Dir(to)); err != nil {
		return err
	}
	return privilege.As(d.Owner, func() error {
		if info.Mode().IsRegular() && info.Size() <= smallFile && copyEntry(from, to) == nil { // an unreadable file can still be renamed
			return nil
		}
		return moveEntry(from, to)
	})
}

func isPresent(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// PutBack returns the entries that [Dir.KeepEntries] has saved. If built is true, those of the host replace the upstream's.
// In any other conflict, the saved entry moves to the directory that [Dir.Lasting] returns for aside.
func (d *Dir) PutBack(settings map[string]string, built bool, aside string) error {
	kept := d.Lasting(keptName)
	if err := privilege.As(d.Owner, func() error { return os.RemoveAll(filepath.Join(kept, partName)) }); err != nil {
		return err
	}
	entries, err := os.ReadDir(kept)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return privilege.As(d.Owner, func() error {
		var left []string
		var causes error
		for _, entry := range entries {
			name := entry.Name()
			if err := putBack(filepath.Join(kept, name), d.Path(name), built && d.FateOf(name, settings) == Host); err != nil {
				left = append(left, name)
				causes = errors.Join(causes, err)
			}
		}
		if len(left) == 0 {
			return atomicfile.Remove(kept)
		}
		d.Log.Warn("set aside files of this host that cannot return to the data directory",
			zap.Strings("files", left), zap.String("directory", d.Lasting(aside)), zap.Error(causes))
		return os.Rename(kept, d.Lasting(aside))
	})
}

func putBack(from, to string, replace bool) error {
	switch {
	case !isPresent(to):
	case isSame(from, to):
		return os.RemoveAll(from)
	case !replace:
		return fmt.Errorf("%s exists with other content", to)
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return moveEntry(from, to)
}

// isSame reports whether b has all that a has.
func isSame(a, b string) bool {
	return filepath.Walk(a, func(path string, info fs.FileInfo, err error) error {
		other := b + path[len(a):]
		theirs, statErr := os.Lstat(other)
		if err != nil || statErr != nil || info.Mode().Type() != theirs.Mode().Type() {
			return fs.ErrExist
		}
		ourLink, _ := os.Readlink(path) // empty for other types
		theirLink, _ := os.Readlink(other)
		if ourLink != theirLink || (info.Mode().IsRegular() && !hasSameBytes(path, other)) {
			return fs.ErrExist
		}
		return nil
	}) == nil
}

func hasSameBytes(a, b string) bool {
	ours, err := digest(a)
	theirs, theirErr := digest(b)
	return err == nil && theirErr == nil && bytes.Equal(ours, theirs)
}

func digest(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return sum.Sum(nil), err
}

// moveEntry moves a file, a link or a directory to a path that does not exist. After a failure or a crash, one of the
// two is complete.
func moveEntry(from, to string) error {
	err := os.Rename(from, to)
	if err == nil {
		return atomicfile.SyncDir(filepath.Dir(to))
	}
	if !errors.Is(err, syscall.EXDEV) && !errors.Is(err, syscall.EBUSY) { // the latter for a mount point
		return err
	}
	if err := copyEntry(from, to); err != nil {
		return err
	}
	if err := os.RemoveAll(from); err != nil {
		return emptyDir(from) // it is a mount point
	}
	return nil
}

// copyEntry copies a file, a link or a directory, which appears at its destination only when it is complete.
func copyEntry(from, to string) error {
	part := filepath.Join(filepath.Dir(to), partName)
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	if err := copyRecords(from, part); err != nil {
		return errors.Join(err, os.RemoveAll(part))
	}
	if err := os.Rename(part, to); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(to))
}

// partName is the name of an incomplete copy. Builds and backups skip such names.
const partName = "pgsql_tmp.part"
