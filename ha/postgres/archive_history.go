// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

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
	"github.com/gausskit/gausskit/internal/engine"
)

// completeArchive ensures, in the background, that a restore can reach this primary's timeline. A
// restore needs a history file for every timeline ID up to this one, and all WAL up to the switch
// point. The failed primary may not have archived all of these.
func (e *Engine) completeArchive() {
	if !e.completes.CompareAndSwap(false, true) {
		return // the running goroutine rechecks in every round
	}
	e.run(func(ctx context.Context) {
		defer e.completes.Store(false)
		const calm, most, rounds = 500 * time.Millisecond, 5 * time.Minute, 12
		wait := calm // clients are reconnecting now
		for range rounds {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
				return
			}
			if left, err := e.leftRole(); err != nil || left != ha.RolePrimary {
				return
			}
			done, err := e.fillArchive(ctx)
			if done {
				return
			}
			if err != nil && ctx.Err() == nil {
				e.log.Warn("cannot complete the archive after the promotion; a restore may stop at the last change of primary", zap.Error(err))
			}
			wait = min(2*wait, most)
		}
	})
}

// fillArchive archives the missing files, newest first. If a placeholder were archived before the
// timelines that follow it, a restore would choose it as its target.
func (e *Engine) fillArchive(ctx context.Context) (done bool, err error) {
	all, empty, err := e.histories()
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
	a, err := e.archiving(ctx)
	if err != nil || !a.On {
		return err == nil, err
	}
	if names := e.aside(); a.Library != "" && len(names) > 0 {
		if err := e.putBack(ctx, names); err != nil {
			return false, err
		}
	}
	own := all[len(all)-1]
	if waits, err := engine.Exists(e.statusFile(historyName(own), ".ready")); err != nil || waits {
		return false, err // let the server's archiver finish first
	}
	if err := e.fillSegments(ctx, a, own); err != nil {
		return false, err
	}
	var failures []error
	for _, tli := range slices.Backward(all[:len(all)-1]) {
		failures = append(failures, e.fillHistory(ctx, a, historyName(tli)))
	}
	waits, err := e.skipRefusedPartial(ctx)
	err = errors.Join(append(failures, err)...)
	return err == nil && !waits, err
}

// partialSuffix marks the last segment of the timeline that a promotion has left. No restore
// reads that file: the first segment of the new timeline has the same WAL.
const partialSuffix = ".partial"

// skipRefusedPartial gives up on a partial segment that the archive refuses, which would block
// all later WAL. Two promotions in one segment, of members or restored copies, create different
// files with the same name. It reports whether one is still waiting for the archiver.
func (e *Engine) skipRefusedPartial(ctx context.Context) (waits bool, err error) {
	names, err := e.unarchived()
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, partialSuffix) })
	if err != nil || len(names) == 0 {
		return false, err
	}
	refused, err := e.value(ctx, "SELECT coalesce(last_failed_wal, '') FROM pg_stat_get_archiver()")
	if err != nil || !slices.Contains(names, refused) {
		return true, err
	}
	e.log.Warn("skipping a partial WAL segment that the archive refuses; restores do not need it", zap.String("file", refused))
	if err := os.Rename(e.statusFile(refused, ".ready"), e.statusFile(refused, ".done")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true, err
	}
	return len(names) > 1, e.wakeArchiver(ctx)
}

// fillHistory archives one history file. A file received from the former primary is marked as
// archived here but may be missing from the archive: the primary may have failed first, and older
// versions of this engine never archived placeholders. An archive that has the file either returns
// it or rejects the duplicate.
func (e *Engine) fillHistory(ctx context.Context, a archiving, name string) error {
	path := filepath.Join("pg_wal", name)
	known, err := engine.Exists(e.statusFile(name, ".done"))
	if err != nil {
		return err
	}
	if e.archived(ctx, a, name, path) {
		if known {
			return nil
		}
		return e.writeStatus(name, ".done")
	}
	if err := e.renewPlaceholder(path); err != nil {
		return err
	}
	if a.Library != "" {
		if known && a.Restore == "" {
			return nil // a library that rejects duplicates would stall the archiver
		}
		return e.giveByServer(ctx, name)
	}
	switch err := e.give(ctx, a, name, path); {
	case err != nil && known && a.Restore == "":
		return nil // the archive works, because it has the newest history file
	case err != nil:
		return err
	}
	e.log.Info("archived a timeline history file", zap.String("file", name))
	return e.writeStatus(name, ".done")
}

// renewPlaceholder rewrites a placeholder from an older version of this engine with the text that
// all programs can parse.
func (e *Engine) renewPlaceholder(path string) error {
	text, err := os.ReadFile(e.path(path))
	if err != nil || !isPlaceholder(string(text)) || string(text) == placeholderText {
		return err
	}
	return e.write(path, placeholderText)
}

// fillSegments archives the last segments before the start of the timeline. It stops at the first
// one that the archive already has, because segments are archived in order.
func (e *Engine) fillSegments(ctx context.Context, a archiving, own uint32) error {
	if a.Restore == "" || a.Library != "" {
		return nil
	}
	text, err := os.ReadFile(e.path(filepath.Join("pg_wal", historyName(own))))
	if err != nil {
		return err
	}
	branches, err := parseHistory(string(text))
	if err != nil || len(branches) == 0 {
		return err
	}
	c, err := e.readSizes(ctx)
	if err != nil {
		return err
	}
	parent := branches[len(branches)-1]
	var missing []string
	for end := uint64(parent.End) / c.SegSize * c.SegSize; end >= c.SegSize; end -= c.SegSize {
		name := c.walName(parent.TLI, ha.LSN(end-c.SegSize))
		path := filepath.Join("pg_wal", name)
		if there, err := engine.Exists(e.path(path)); err != nil || !there {
			if err != nil {
				return err
			}
			break
		}
		if e.archived(ctx, a, name, path) {
			break
		}
		missing = append(missing, name)
	}
	for _, name := range slices.Backward(missing) {
		if err := e.give(ctx, a, name, filepath.Join("pg_wal", name)); err != nil {
			return err
		}
		e.log.Info("archived a WAL segment that the former primary had not archived", zap.String("file", name))
	}
	return nil
}

// giveByServer archives a file through the server's archiver, the only process that can load an
// archive library. If the library rejects the file, the request is withdrawn; otherwise the
// archiver would retry it forever and archive nothing else.
func (e *Engine) giveByServer(ctx context.Context, name string) error {
	const most, every = 10 * time.Second, 50 * time.Millisecond
	if err := errors.Join(e.writeStatus(name, ".ready"), e.wakeArchiver(ctx)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	err := pollEach(ctx, every, "the archiver to take "+name, func() (bool, error) {
		waits, err := engine.Exists(e.statusFile(name, ".ready"))
		return !waits, err
	})
	if err != nil {
		if rerr := os.Remove(e.statusFile(name, ".ready")); rerr != nil && !errors.Is(rerr, fs.ErrNotExist) {
			return errors.Join(err, rerr)
		}
	}
	return err
}

// writeStatus creates the archive status file for a WAL file.
func (e *Engine) writeStatus(name, status string) error {
	f, err := os.OpenFile(e.statusFile(name, status), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(e.handOver(f), f.Close())
}

// settleStatus marks all pending files as archived in data copied from a running primary. The
// primary archives them itself, and this server would archive them again after a promotion.
func (e *Engine) settleStatus() error {
	names, err := e.unarchived()
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := os.Rename(e.statusFile(name, ".ready"), e.statusFile(name, ".done")); err != nil {
			return err
		}
	}
	return nil
}
