// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// directory is a [place] with these files:
//
//	wal/ARCHIVE/SEGMENT.gz
//	terms/ARCHIVE/TERM
//	replaced/ARCHIVE-SEGMENT-RANDOM.gz
type directory struct {
	segment
	home string

	other []byte // the archive's file that add has found
}

func (d *directory) walDir() string   { return filepath.Join(d.home, "wal", d.archive) }
func (d *directory) termsDir() string { return filepath.Join(d.home, "terms", d.archive) }
func (d *directory) file() string     { return filepath.Join(d.walDir(), d.name+".gz") }

func (d *directory) prepare() error {
	info, err := os.Stat(d.walDir())
	if errors.Is(err, fs.ErrNotExist) || (err == nil && !info.IsDir()) {
		return notReadyError{fmt.Errorf("%s does not exist; the primary creates it before the first backup", d.walDir())}
	}
	return err
}

func (d *directory) recordTerm() error {
	file := filepath.Join(d.termsDir(), fmt.Sprint(d.term))
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	if err := os.MkdirAll(d.termsDir(), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return err
	}
	return atomicfile.SyncDir(d.termsDir())
}

func (d *directory) add() (differs bool, err error) {
	if strings.HasSuffix(d.name, restore.TailSuffix) { // a longer one replaces it
		return false, d.install(os.Rename)
	}
	if err := d.install(create); !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	if d.other, err = os.ReadFile(d.file()); err != nil {
		return false, err
	}
	// An interrupted attempt may have left the name unsynced.
	return !unpacksTo(d.other, d.content), atomicfile.SyncDir(d.walDir())
}

// install writes the segment to a temporary file, and lets a function give it its name.
func (d *directory) install(name func(from, to string) error) error {
	part, err := writeNew(d.walDir(), ".part-*", d.packed())
	if err != nil {
		return err
	}
	defer os.Remove(part) // the expiry deletes what is left
	if err := name(part, d.file()); err != nil {
		return err
	}
	return atomicfile.SyncDir(d.walDir())
}

// create gives a file another name. The error matches [fs.ErrExist] if that is in use.
func create(from, to string) error {
	if os.Link(from, to) == nil {
		return nil
	}
	switch _, err := os.Lstat(to); {
	case err == nil:
		return fs.ErrExist
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return os.Rename(from, to) // not every file system has links
}

// unpacksTo reports whether a file in the format of gzip is intact, and has the given content.
func unpacksTo(packed, content []byte) bool {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return false
	}
	found, err := io.ReadAll(io.LimitReader(r, int64(len(content))+1))
	return err == nil && bytes.Equal(found, content)
}

func (d *directory) terms() (names []string, location string, err error) {
	entries, err := os.ReadDir(d.termsDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, "", err
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, d.termsDir(), nil
}

func (d *directory) replace() error {
	if err := d.keep(d.other); err != nil {
		return err
	}
	return d.install(os.Rename)
}

func (d *directory) setAside() error { return d.keep(d.packed()) }

// keep stores a segment that has lost.
func (d *directory) keep(packed []byte) error {
	dir := filepath.Join(d.home, "replaced")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if _, err := writeNew(dir, d.archive+"-"+d.name+"-*.gz", packed); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// writeNew creates a file as [os.CreateTemp] does, and syncs its content.
func writeNew(dir, pattern string, content []byte) (path string, err error) {
	f, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return "", err
	}
	if _, err = f.Write(content); err == nil {
		err = f.Sync()
	}
	if err := cmp.Or(err, f.Close()); err != nil {
		_ = os.Remove(f.Name()) // the first error is the cause
		return "", err
	}
	return f.Name(), nil
}
