// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/privilege"
)

// Sync makes the data directory durable, with its WAL and its tablespaces. An incremental build syncs only
// the WAL (pg_rewind/file_ops.cpp), so a power loss would undo some of its changes to the other files.
func (d *Dir) Sync(ctx context.Context) error {
	roots := []string{d.DataDir}
	if wal := d.LinkedElsewhere(d.Path(walDir)); wal != "" {
		roots = append(roots, wal)
	}
	for dir := range d.OuterTablespaces() {
		roots = append(roots, dir)
	}
	return privilege.As(d.Owner, func() error {
		for _, root := range roots {
			if err := syncTree(ctx, root); err != nil {
				return fmt.Errorf("cannot sync %s: %w", root, err)
			}
		}
		return nil
	})
}

// syncTree skips what the server's user cannot open, because no build has written that. The root may be a link.
func syncTree(ctx context.Context, root string) error {
	return filepath.WalkDir(root+string(filepath.Separator), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			err = syncEntry(path)
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			err = nil
		}
		return errors.Join(err, ctx.Err())
	})
}

func syncEntry(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
