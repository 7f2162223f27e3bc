// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Branch is one line of a timeline history file.
type Branch = pgformat.Branch

// Position is a point in a cluster's WAL history.
type Position struct {
	TLI uint32
	LSN ha.LSN
}

// UpstreamWAL describes an upstream's WAL: its end position and timeline history.
type UpstreamWAL struct {
	SystemID string
	Major    int // the server's major version; 0 if unknown
	Position
	History []Branch
	Text    string // contents of the history file
}

// Compare compares the WAL that ends at p with the upstream's. Without the ancestors of its timeline, the
// number alone identifies that timeline.
func (l UpstreamWAL) Compare(p Position, ancestors ...Branch) history.Result {
	return history.Compare(p.after(ancestors), l.after(l.History))
}

// Has reports whether a standby at p can follow the upstream without losing data.
func (l UpstreamWAL) Has(p Position) bool { return l.Compare(p).Relation == history.Contained }

func (p Position) after(ancestors []Branch) history.History {
	return append(spans(ancestors), history.Span{Timeline: p.TLI, End: p.LSN})
}

func spans(branches []Branch) (h history.History) {
	for _, b := range branches {
		h = append(h, history.Span{Timeline: b.TLI, End: b.End})
	}
	return h
}

// TimelineAt returns the timeline that contains the byte at lsn.
func (l UpstreamWAL) TimelineAt(lsn ha.LSN) uint32 {
	for _, b := range l.History {
		if lsn < b.End {
			return b.TLI
		}
	}
	return l.TLI
}

// CheckSameTimeline returns an error if this member and the upstream use the same timeline ID for
// different timelines. That can happen if a member was promoted after the store had been restored
// from a backup. Neither streaming nor pg_rewind is safe in that case, because both rely on the ID.
func (d *Dir) CheckSameTimeline(upstream UpstreamWAL, timeline uint32) error {
	text, err := os.ReadFile(filepath.Join(d.Path("pg_wal"), walfile.HistoryName(timeline)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the first timeline has no history file, and a restored backup may lack it
	}
	if err != nil {
		return err
	}
	history, err := pgformat.ParseHistory(string(text))
	if err != nil {
		return err
	}
	if upstream.reuses(timeline, history) {
		return fmt.Errorf("timeline %d has different histories on this member and on the upstream", timeline)
	}
	return nil
}

// reuses reports whether this WAL has a timeline with the given ID but a different history.
func (l UpstreamWAL) reuses(timeline uint32, history []Branch) bool {
	i := slices.IndexFunc(l.History, func(b Branch) bool { return b.TLI == timeline })
	if timeline == l.TLI {
		i = len(l.History)
	}
	return i > 0 && len(history) > 0 && l.History[i-1] != history[len(history)-1]
}

// SameHistory reports whether two history files name the same switch points.
func SameHistory(a, b string) bool {
	x, xerr := pgformat.ParseHistory(a)
	y, yerr := pgformat.ParseHistory(b)
	return xerr == nil && yerr == nil && slices.Equal(x, y)
}

// HistoryIn returns the history of a timeline, or nothing if its file is missing or damaged.
func HistoryIn(dir *walfile.Dir, timeline uint32) []Branch {
	const largest = 16 << 20
	f, err := dir.OpenFile(walfile.HistoryName(timeline))
	if err != nil {
		return nil
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, largest))
	history, perr := pgformat.ParseHistory(string(text))
	if err != nil || perr != nil {
		return nil
	}
	return history
}

// LogIn returns the WAL of a timeline and its ancestors.
func LogIn(dir *walfile.Dir, timeline uint32) *walfile.Log {
	return dir.Log(timeline, spans(HistoryIn(dir, timeline)))
}

// TimelineStart returns where a timeline begins according to its history file, or 0.
func TimelineStart(walDir string, timeline uint32) ha.LSN {
	history := HistoryIn(&walfile.Dir{Path: walDir}, timeline)
	if len(history) == 0 {
		return 0
	}
	return history[len(history)-1].End
}
