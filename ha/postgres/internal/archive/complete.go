// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Complete archives, in the background, any missing files that a restore needs to reach this
// primary's timeline. A restore needs a history file for every timeline ID up to this one, and all
// WAL up to the switch point. The failed primary may not have archived all of these.
func (ar *Archive) Complete() {
	if !ar.completing.CompareAndSwap(false, true) {
		return // the running goroutine rechecks in every round
	}
	ar.run(func(ctx context.Context) {
		defer ar.completing.Store(false)
		const delay, limit, attempts = 500 * time.Millisecond, 5 * time.Minute, 12
		waited, pause := false, delay // delay the work, because clients are reconnecting now
		// Waiting for the server's archiver is not a failure: an archive can be down for hours.
		for failures := 0; failures < attempts; {
			if !wait.For(ctx, pause) {
				return
			}
			if left, err := ar.dir.LastRole(); err != nil || left != ha.RolePrimary {
				return
			}
			done, err := ar.fill(ctx, waited)
			if done {
				return
			}
			if err != nil && ctx.Err() == nil {
				failures++
				ar.log.Warn("cannot add the missing files to the WAL archive after the promotion; a restore may stop at the last change of primary", zap.Error(err))
			}
			waited, pause = waited || err == nil, min(2*pause, limit)
		}
	})
}

// fill archives the missing files, newest first. The order matters because skipped timelines have
// placeholder history files. If a placeholder were the newest history file in the archive, a
// restore would choose that timeline as its target. The argument waited is true if an earlier call had to
// wait for the server's archiver.
func (ar *Archive) fill(ctx context.Context, waited bool) (done bool, err error) {
	all, empty, err := ar.dir.Histories()
	if err != nil {
		return false, err
	}
	all = slices.DeleteFunc(all, func(tli uint32) bool { return tli < 2 })
	for len(all) > 0 && empty[all[len(all)-1]] {
		all = all[:len(all)-1]
	}
	if len(all) == 0 {
		return true, nil
	}
	a, err := ar.archiver.Settings(ctx)
	if err != nil || !a.On {
		return err == nil, err
	}
	if a.Library != "" {
		names, err := ar.ownBacklog(ctx)
		if err == nil && len(names) > 0 {
			err = ar.requeue(ctx, names)
		}
		if err != nil {
			return false, err
		}
	}
	own := all[len(all)-1]
	if waits, err := engine.Exists(ar.dir.StatusFile(pgdata.HistoryName(own), ".ready")); err != nil || waits {
		return false, err // let the server's archiver finish first
	}
	if err := ar.fillSegments(ctx, a, own, waited); err != nil {
		return false, err
	}
	var failures []error
	for _, tli := range slices.Backward(all[:len(all)-1]) {
		failures = append(failures, ar.fillHistory(ctx, a, pgdata.HistoryName(tli)))
	}
	waits, err := ar.skipRefusedPartial(ctx)
	err = errors.Join(append(failures, err)...)
	return err == nil && !waits, err
}

// partialSuffix marks the last segment of the old timeline after a promotion. No restore reads that
// file: the first segment of the new timeline has the same WAL.
const partialSuffix = ".partial"

// skipRefusedPartial skips a partial segment that the archive rejects, because that file would
// block all later WAL. The rejection occurs when two members or restored copies are promoted within
// one segment, which creates different files with the same name. The result reports whether a
// partial segment is still waiting for the archiver.
func (ar *Archive) skipRefusedPartial(ctx context.Context) (waits bool, err error) {
	names, err := ar.dir.Unarchived()
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, partialSuffix) })
	if err != nil || len(names) == 0 {
		return false, err
	}
	refused, err := ar.archiver.LastFailed(ctx)
	if err != nil || !slices.Contains(names, refused) {
		return true, err
	}
	ar.log.Warn("skipping a partial WAL segment that the archive rejected; restores do not need it", zap.String("file", refused))
	if err := os.Rename(ar.dir.StatusFile(refused, ".ready"), ar.dir.StatusFile(refused, ".done")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true, err
	}
	return len(names) > 1, ar.archiver.Wake(ctx)
}

// fillHistory archives one history file. A file received from the former primary is marked as
// archived here but may be missing from the archive: the primary may have failed first, and older
// versions of this engine never archived placeholders. The file counts as already archived if it
// can be restored, or if the archive rejects it as a duplicate.
func (ar *Archive) fillHistory(ctx context.Context, a Settings, name string) error {
	path := filepath.Join("pg_wal", name)
	known, err := engine.Exists(ar.dir.StatusFile(name, ".done"))
	if err != nil {
		return err
	}
	if ar.contains(ctx, a, name, path) {
		if known {
			return nil
		}
		return ar.dir.WriteStatus(name, ".done")
	}
	if err := ar.dir.RenewPlaceholder(path); err != nil {
		return err
	}
	if a.Library != "" {
		if known && a.Restore == "" {
			return nil // a library that rejects duplicates would stall the archiver
		}
		return ar.storeByServer(ctx, name)
	}
	switch err := ar.store(ctx, a, name, path); {
	case err != nil && known && a.Restore == "":
		return nil // assume a duplicate, since the archive accepted the newest history file
	case err != nil:
		return err
	}
	ar.log.Info("archived a timeline history file", zap.String("file", name))
	return ar.dir.WriteStatus(name, ".done")
}

// storeByServer archives a file through the server's archiver, the only process that can load an
// archive library. If the library rejects the file, the request is withdrawn; otherwise the
// archiver would retry it forever and archive nothing else.
func (ar *Archive) storeByServer(ctx context.Context, name string) error {
	const limit, every = 10 * time.Second, 50 * time.Millisecond
	if err := ar.dir.WriteStatus(name, ".ready"); err != nil {
		return err
	}
	if err := ar.archiver.Wake(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := engine.Poll(ctx, every, "the archiver to process "+name, func() (bool, error) {
		waits, err := engine.Exists(ar.dir.StatusFile(name, ".ready"))
		return !waits, err
	})
	if err != nil {
		if rerr := os.Remove(ar.dir.StatusFile(name, ".ready")); rerr != nil && !errors.Is(rerr, fs.ErrNotExist) {
			return errors.Join(err, rerr)
		}
	}
	return err
}
