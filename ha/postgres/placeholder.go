// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// A placeholder is the history file of a timeline that was never started. Timeline IDs follow term
// numbers, and not every term starts a timeline, but a server finds the newest timeline by probing
// consecutive IDs until a file is missing (findNewestTimeLine in timeline.c). Servers skip a
// placeholder that is followed by a newer timeline. A placeholder must never be the newest file:
// its timeline branches from timeline 1 before any WAL, so a server that targets it cannot read its
// own WAL.
//
// Archive tools require an entry in every history file. Barman rejects a file that contains only a
// comment, like the placeholders of the first release, and then lists no backups.
const placeholderText = "1\t0/1\tleft out, so that each term has a timeline of its own\n"

func historyName(tli uint32) string { return fmt.Sprintf("%08X.history", tli) }

var historyFile = regexp.MustCompile(`^([0-9A-F]{8})\.history$`) // read-only

// isPlaceholder reports whether the text of a history file names no parent with WAL.
func isPlaceholder(text string) bool {
	branches, err := parseHistory(text)
	return err == nil && (len(branches) == 0 || len(branches) == 1 && branches[0].End <= 1)
}

// histories returns the sorted timelines that have a local history file, and which of those files
// are placeholders.
func (e *Engine) histories() (all []uint32, empty map[uint32]bool, err error) {
	entries, err := os.ReadDir(e.path("pg_wal"))
	if err != nil {
		return nil, nil, err
	}
	empty = map[uint32]bool{}
	for _, entry := range entries {
		m := historyFile.FindStringSubmatch(entry.Name())
		if m == nil {
			continue
		}
		tli, err := strconv.ParseUint(m[1], 16, 32)
		if err != nil {
			return nil, nil, err
		}
		text, err := os.ReadFile(e.path(filepath.Join("pg_wal", entry.Name())))
		if err != nil {
			return nil, nil, err
		}
		all = append(all, uint32(tli))
		empty[uint32(tli)] = isPlaceholder(string(text))
	}
	slices.Sort(all)
	return all, empty, nil
}

// skipTimelines makes the next promotion start the given timeline, or the next free one. The server
// picks the ID that follows the last consecutive history file.
func (e *Engine) skipTimelines(ctx context.Context, srv server, timeline uint32) error {
	if timeline == 0 && !e.restores() {
		return nil
	}
	var o ha.Observation
	if err := e.observeServer(ctx, srv, &o); err != nil {
		return err
	}
	timeline, err := e.freeTimeline(ctx, max(timeline, o.Timeline+1))
	if err != nil {
		return err
	}
	for tli := o.Timeline + 1; tli < timeline; tli++ {
		if _, err := e.putHistory(tli, placeholderText); err != nil {
			return err
		}
	}
	return nil
}

// fillGaps creates the missing history files below the newest one. A copy of a primary includes
// only the newest, but a standby that has been down for a long time requests all of them from its
// upstream. Other members have already archived them.
func (e *Engine) fillGaps() error {
	all, _, err := e.histories()
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(all) == 0 {
		return nil
	}
	if err != nil {
		return fmt.Errorf("timelines: %w", err)
	}
	newest := all[len(all)-1]
	text, err := os.ReadFile(e.path(filepath.Join("pg_wal", historyName(newest))))
	if err != nil {
		return err
	}
	for tli := uint32(2); tli < newest; tli++ {
		made, err := e.putHistory(tli, historyOf(string(text), tli))
		if err == nil && made {
			err = e.writeStatus(historyName(tli), ".done")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// historyOf derives the history file of a timeline from that of a newer one. For an ancestor it
// returns the preceding lines; otherwise it returns a placeholder.
func historyOf(newer string, tli uint32) string {
	var before strings.Builder
	for line := range strings.Lines(newer) {
		if branches, err := parseHistory(line); err == nil && len(branches) == 1 && branches[0].TLI == tli && before.Len() > 0 {
			return before.String()
		}
		before.WriteString(line)
	}
	return placeholderText
}

// putHistory creates a history file if it is missing. The file need not survive a machine crash, so
// it is not synced.
func (e *Engine) putHistory(tli uint32, text string) (made bool, err error) {
	path := e.path(filepath.Join("pg_wal", historyName(tli)))
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|syscall.O_NOFOLLOW, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	err = e.handOver(f)
	_, werr := f.WriteString(text)
	return true, errors.Join(err, werr, f.Close())
}

// dropPlaceholders removes the placeholders that no newer timeline follows. They remain after an
// interrupted promotion, or if a standby had not yet fetched all history files.
func (e *Engine) dropPlaceholders() error {
	all, empty, err := e.histories()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("timelines: %w", err)
	}
	for _, tli := range slices.Backward(all) {
		if !empty[tli] {
			return nil
		}
		name := historyName(tli)
		e.log.Info("removing the timeline history of a promotion that failed", zap.String("file", name))
		for _, file := range []string{name, "archive_status/" + name + ".ready", "archive_status/" + name + ".done"} {
			if err := os.Remove(e.path(filepath.Join("pg_wal", file))); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}
