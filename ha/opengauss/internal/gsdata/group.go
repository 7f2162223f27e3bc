// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// RemoveGroup removes the state of a DCF group from a restored backup. It takes the paths that DCF's directories had on the
// source's host. The backup has those that were inside the source's data directory, whose own path is unknown.
func (d *Dir) RemoveGroup(paths []string) error {
	for _, name := range paxosFiles {
		if err := atomicfile.Remove(d.Path(name)); err != nil {
			return err
		}
	}
	for _, path := range paths {
		for rest := filepath.Clean(path); rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			if rest == "." || !filepath.IsLocal(rest) || !isDCFDirectory(d.Path(rest)) {
				continue
			}
			if err := os.RemoveAll(d.Path(rest)); err != nil {
				return err
			}
		}
	}
	return nil
}

// isDCFDirectory reports whether DCF keeps its log or its messages in a directory (md_store.c, dcf_interface.c).
func isDCFDirectory(path string) bool {
	return slices.ContainsFunc([]string{"metadata", "run/dcf.rlog"}, func(name string) bool {
		_, err := os.Lstat(filepath.Join(path, name))
		return err == nil
	})
}

// JoinGroup records the entry of a DCF log with which the database continues, as gs_ctl build does (backup.cpp:
// UpdatePaxosIndexFile). With 0, the files are those of gs_initdb. JoinGroup takes dcf_data_path, and fails if there
// is a log, whose entries the server would append to its WAL.
func (d *Dir) JoinGroup(logDir string, entry uint64) error {
	if logDir != "" && !filepath.IsAbs(logDir) {
		logDir = d.Path(logDir)
	}
	entries, err := os.ReadDir(logDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != engine.LostFound }) {
		return fmt.Errorf("dcf_data_path %s has the log of another group; empty it", logDir)
	}
	// DCFData (dcf_data.h) has a version, two indexes and a checksum.
	const size, appliedAt, retainedAt, checksumAt, version = 32, 8, 16, 24, 1
	index := make([]byte, size)
	binary.NativeEndian.PutUint32(index, version)
	binary.NativeEndian.PutUint64(index[appliedAt:], max(entry, 1)-1)
	binary.NativeEndian.PutUint64(index[retainedAt:], entry)
	binary.NativeEndian.PutUint32(index[checksumAt:], crc32.Checksum(index[:checksumAt], crc32.MakeTable(crc32.Castagnoli)))
	for _, name := range paxosFiles {
		if err := d.Write(d.Path(name), index); err != nil {
			return err
		}
	}
	return nil
}
