// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Exists reports whether path exists. It returns an error if that cannot be determined.
func Exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// LostFound is the name of the recovery directory that fsck uses at the root of a file system.
const LostFound = "lost+found"

// Entries lists a data directory, omitting lost+found if leaveOut returns true. If the directory is
// not empty, the returned state is DataUnknown, and the caller must inspect the content.
func Entries(dir string, leaveOut func() bool) (names []string, state ha.DataState, err error) {
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ha.DataNone, nil
	case errors.Is(err, syscall.ENOTDIR):
		return nil, ha.DataForeign, nil
	case err != nil:
		return nil, ha.DataUnknown, err
	}
	for _, entry := range entries {
		if entry.Name() != LostFound || !leaveOut() {
			names = append(names, entry.Name())
		}
	}
	if len(names) == 0 {
		return nil, ha.DataNone, nil
	}
	return names, ha.DataUnknown, nil
}

// ClearMount removes an empty lost+found from dir, so that the database's programs consider dir
// empty.
func ClearMount(dir string) error {
	err := os.Remove(filepath.Join(dir, LostFound))
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("%s is the root of a file system, but the database needs an empty directory; use a subdirectory (%w)", dir, err)
}

// Within reports whether path is dir or below it.
func Within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && rel != ".." && !strings.HasPrefix(rel, "../")
}

// ResolvesWithin is like [Within], but also follows the symbolic links in the parts of both paths that exist.
func ResolvesWithin(dir, path string) bool {
	return Within(dir, path) || Within(resolve(dir), resolve(path))
}

// MakeDir creates a directory that only the server's user can access. Missing parents are created
// with mode 0755.
func MakeDir(dir string, owner atomicfile.Owner) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return nil
		}
		return err
	}
	if owner.Set {
		return os.Chown(dir, owner.UID, owner.GID)
	}
	return nil
}

// OpenLog opens a server log for appending and returns its size. A large log is rotated first.
func OpenLog(path string, owner atomicfile.Owner) (*os.File, int64, error) {
	const large = 16 << 20
	if info, err := os.Lstat(path); err == nil && info.Size() > large {
		if err := os.Rename(path, path+".1"); err != nil {
			return nil, 0, err
		}
	}
	f, err := posix.OpenNoFollow(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err == nil && owner.Set {
		err = f.Chown(owner.UID, owner.GID)
	}
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

// ReadLogEnd returns up to the last 64 KiB of a log after the given offset, or "" if it is unreadable.
func ReadLogEnd(path string, begin int64) string {
	info, err := os.Stat(path)
	if err != nil {
		return ""
	}
	text, _ := ReadLog(path, max(begin, info.Size()-maxLogRead)) // a partial text is still useful
	return text
}

const maxLogRead = 64 << 10

// ReadLog returns up to 64 KiB of a log, starting at the given offset.
func ReadLog(path string, begin int64) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, begin, maxLogRead))
	return string(text), err
}
