// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// SetAside empties a data directory by moving its contents to a new directory in runDir.
// It deletes nothing. See [ha.DataMover].
func SetAside(dataDir, runDir string, owner atomicfile.Owner, log *zap.Logger) error {
	fail := func(err error) error {
		return fmt.Errorf("%w: cannot move the contents of %s to %s: %w; move or delete them yourself; the member will then copy the primary's data",
			ha.ErrCannotCopy, dataDir, runDir, err)
	}
	entries, err := os.ReadDir(dataDir)
	if err != nil {
		return fail(err)
	}
	if err := MakeDir(runDir, owner); err != nil {
		return fail(err)
	}
	aside, err := os.MkdirTemp(runDir, "replaced-"+time.Now().UTC().Format("20060102T150405Z")+"-")
	if err != nil {
		return fail(err)
	}
	for _, entry := range entries {
		if entry.Name() == LostFound {
			continue
		}
		if err := os.Rename(filepath.Join(dataDir, entry.Name()), filepath.Join(aside, entry.Name())); err != nil {
			_ = os.Remove(aside) // fails if the directory is not empty
			return fail(err)
		}
	}
	log.Warn("the data directory held data that does not belong to this cluster; it was moved aside, and you can delete it when you no longer need it",
		zap.String("from", dataDir), zap.String("to", aside))
	return errors.Join(atomicfile.SyncDir(aside), atomicfile.SyncDir(runDir), atomicfile.SyncDir(dataDir))
}
