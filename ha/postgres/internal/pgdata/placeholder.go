// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A placeholder is the history file of a timeline that was never started. Timeline IDs follow term
// numbers, and not every term starts a timeline, but a server finds the newest timeline by probing
// consecutive IDs until a file is missing (findNewestTimeLine in timeline.c). Servers skip a
// placeholder that is followed by a newer timeline. A placeholder must never be the newest file:
// its timeline branches from timeline 1 before any WAL, so a server that targets it cannot read its
// own WAL.
//
// Archive tools require an entry in every history file. If a file contains only a comment, Barman
// rejects it and lists no backups. The first release wrote such comment-only placeholders.
const Placeholder = "1\t0/1\tleft out, so that each term has a timeline of its own\n"

// HistoryName returns the name of a timeline's history file.
func HistoryName(tli uint32) string { return fmt.Sprintf("%08X.history", tli) }

// HistoryFile matches the name of a history file and captures its timeline.
var HistoryFile = regexp.MustCompile(`^([0-9A-F]{8})\.history$`) // read-only

// IsPlaceholder reports whether the text of a history file is a placeholder, that is, whether none
// of its parent timelines has any WAL.
func IsPlaceholder(text string) bool {
	branches, err := pgformat.ParseHistory(text)
	return err == nil && (len(branches) == 0 || len(branches) == 1 && branches[0].End <= 1)
}

// Histories returns a sorted list of the timelines that have a local history file. It also reports
// which of those files are placeholders.
func (d *Dir) Histories() (all []uint32, empty map[uint32]bool, err error) {
	entries, err := os.ReadDir(d.Path("pg_wal"))
	if err != nil {
		return nil, nil, err
	}
	empty = map[uint32]bool{}
	for _, entry := range entries {
		m := HistoryFile.FindStringSubmatch(entry.Name())
		if m == nil {
			continue
		}
		tli, err := strconv.ParseUint(m[1], 16, 32)
		if err != nil {
			return nil, nil, err
		}
		text, err := os.ReadFile(d.Path(filepath.Join("pg_wal", entry.Name())))
		if err != nil {
			return nil, nil, err
		}
		all = append(all, uint32(tli))
		empty[uint32(tli)] = IsPlaceholder(string(text))
	}
	slices.Sort(all)
	return all, empty, nil
}

// FillHistoryGaps creates any missing history files of timelines older than the newest one. A base
// backup includes only the newest history file, but a standby that has been down for a long time
// requests the older ones from its upstream too. Other members have already archived these files.
func (d *Dir) FillHistoryGaps() error {
	all, _, err := d.Histories()
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(all) == 0 {
		return nil
	}
	if err != nil {
		return fmt.Errorf("timelines: %w", err)
	}
	newest := all[len(all)-1]
	text, err := os.ReadFile(d.Path(filepath.Join("pg_wal", HistoryName(newest))))
	if err != nil {
		return err
	}
	for tli := uint32(2); tli < newest; tli++ {
		made, err := d.PutHistory(tli, HistoryOf(string(text), tli))
		if err == nil && made {
			err = d.WriteStatus(HistoryName(tli), ".done")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HistoryOf derives the history file of a timeline from the history file of a newer timeline. If
// tli is an ancestor of the newer timeline, it returns the lines before the entry for tli;
// otherwise it returns a placeholder.
func HistoryOf(newer string, tli uint32) string {
	var before strings.Builder
	for line := range strings.Lines(newer) {
		if branches, err := pgformat.ParseHistory(line); err == nil && len(branches) == 1 && branches[0].TLI == tli && before.Len() > 0 {
			return before.String()
		}
		before.WriteString(line)
	}
	return Placeholder
}

// PutHistory creates a history file if it is missing. The file need not survive a machine crash, so
// it is not synced.
func (d *Dir) PutHistory(tli uint32, text string) (made bool, err error) {
	path := d.Path(filepath.Join("pg_wal", HistoryName(tli)))
	f, err := posix.OpenNoFollow(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	err = d.setOwner(f)
	_, werr := f.WriteString(text)
	return true, errors.Join(err, werr, f.Close())
}

// DropPlaceholders removes the placeholders that are not followed by a newer timeline. They remain
// after an interrupted promotion, or if a standby had not yet fetched all history files.
func (d *Dir) DropPlaceholders() error {
	all, empty, err := d.Histories()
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
		name := HistoryName(tli)
		d.Log.Info("removing the timeline history of a promotion that failed", zap.String("file", name))
		for _, file := range []string{name, "archive_status/" + name + ".ready", "archive_status/" + name + ".done"} {
			if err := os.Remove(d.Path(filepath.Join("pg_wal", file))); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// RenewPlaceholder rewrites a placeholder that an older version of this engine created. The new
// text has a format that all programs can parse.
func (d *Dir) RenewPlaceholder(path string) error {
	text, err := os.ReadFile(d.Path(path))
	if err != nil || !IsPlaceholder(string(text)) || string(text) == Placeholder {
		return err
	}
	return d.Write(path, Placeholder)
}
