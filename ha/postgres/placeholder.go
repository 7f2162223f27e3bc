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

// A placeholder is a history file of a timeline that nobody has begun. Terms number the
// timelines, and not each term begins one; but servers look for the newest timeline by
// trying one number after the other, and stop at the first without a file
// (findNewestTimeLine in timeline.c). A placeholder with a newer timeline behind it is
// passed over by all of them. As the newest of all it is a trap: its timeline has left the
// first one before that had any WAL, and a server that aims at it may not read its own.
//
// Programs that read an archive want a line in each file: Barman refuses one that has a
// comment only, as those of the first release have, and shows no backup any more.
const placeholderText = "1\t0/1\tleft out, so that each term has a timeline of its own\n"

func historyName(tli uint32) string { return fmt.Sprintf("%08X.history", tli) }

var historyFile = regexp.MustCompile(`^([0-9A-F]{8})\.history$`) // read-only

// isPlaceholder reports whether the text of a history file names no parent with WAL.
func isPlaceholder(text string) bool {
	branches, err := parseHistory(text)
	return err == nil && (len(branches) == 0 || len(branches) == 1 && branches[0].End <= 1)
}

// histories returns the timelines that have a history file here, in order, and
// which of them are placeholders.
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

// skipTimelines makes the server begin the given timeline when it is promoted, or the
// next one that is free. The server takes the number after the last in a row.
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

// fillGaps makes the files below the newest that are missing: a copy of a primary's
// data brings only the newest, and a standby that was away for longer asks its upstream
// for all. The archive has them from others.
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

// historyOf returns the text of the history file of a timeline as far as a newer
// one tells it: what that one says of the time before, if it is an ancestor, and
// else a placeholder.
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

// putHistory makes a history file where there is none. It need not outlive a crash
// of the machine, so nobody waits for the disk.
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

// dropPlaceholders removes those that no newer timeline follows: a promotion was
// cut short, or a standby had not fetched all files yet.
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
