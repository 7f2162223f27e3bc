// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/host/privilege"
)

// PruneLogs deletes the collector's oldest files in a directory until the rest have at most limit bytes, and returns
// their names. It leaves files of other kinds, and the newest two, which the server may be writing in two formats.
func (d *Dir) PruneLogs(dir string, limit int64) (deleted []string, err error) {
	const open = 2
	err = privilege.As(d.Owner, func() error {
		entries, _ := os.ReadDir(dir) // the collector may be off
		var files []fs.FileInfo
		var total int64
		for _, entry := range entries {
			info, err := entry.Info()
			if err == nil && info.Mode().IsRegular() && slices.Contains([]string{".log", ".csv", ".prf"}, filepath.Ext(entry.Name())) {
				files = append(files, info)
				total += info.Size()
			}
		}
		slices.SortFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
		for ; total > limit && len(files) > open; files = files[1:] {
			if err := os.Remove(filepath.Join(dir, files[0].Name())); err != nil {
				return err
			}
			total -= files[0].Size()
			deleted = append(deleted, files[0].Name())
		}
		return nil
	})
	return deleted, err
}
