// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Database is the directory with the backups and the WAL of one database.
type Database string

// Of returns the directory for the database whose restore ID would be in idFile. That file is in the
// data directory, and exists only after a restore.
func Of(repository, idFile string) (Database, error) {
	control, err := os.ReadFile(filepath.Join(filepath.Dir(idFile), "global", "pg_control"))
	if err != nil {
		return "", fmt.Errorf("cannot read the system identifier: %w", err)
	}
	if len(control) < 8 {
		return "", fmt.Errorf("cannot read the system identifier: pg_control has %d bytes", len(control))
	}
	name := strconv.FormatUint(binary.NativeEndian.Uint64(control), 10)
	switch id, err := os.ReadFile(idFile); {
	case err == nil:
		name += "-" + strings.TrimSpace(string(id))
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("cannot read the restore ID: %w", err)
	}
	if filepath.Base(name) != name {
		return "", fmt.Errorf("%s does not contain a restore ID", idFile)
	}
	return Database(filepath.Join(repository, name)), nil
}

func (d Database) walDir() string  { return filepath.Join(string(d), "wal") }
func (d Database) baseDir() string { return filepath.Join(string(d), "base") }

// createDir creates a directory and its parents so that they survive a crash.
func createDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := createDir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o770); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return flush(filepath.Dir(dir))
}

func flush(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// entriesOf lists a directory. One that does not exist is empty.
func entriesOf(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}
