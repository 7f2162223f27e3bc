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
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/walfile"
)

// Branch is one line of a timeline history file: timeline TLI ended at End.
type Branch struct {
	TLI uint32
	End ha.LSN
}

// ParseHistory parses a timeline history file (readTimeLineHistory in
// src/backend/access/transam/timeline.c). Each line has a parent timeline, a switch point and a
// reason.
func ParseHistory(text string) ([]Branch, error) {
	var branches []Branch
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		fields := strings.Fields(line)
		if len(fields) < 2 {
			return nil, fmt.Errorf("timeline history: line %d is %q, want a timeline and a location", i+1, line)
		}
		tli, err := strconv.ParseUint(fields[0], 10, 32)
		if err != nil || tli == 0 {
			return nil, fmt.Errorf("timeline history: line %d: invalid timeline %q", i+1, fields[0])
		}
		end, err := ha.ParseLSN(fields[1])
		if err != nil {
			return nil, fmt.Errorf("timeline history: line %d: %w", i+1, err)
		}
		if n := len(branches); n > 0 && uint32(tli) <= branches[n-1].TLI {
			return nil, fmt.Errorf("timeline history: line %d: timeline %d is not after %d", i+1, tli, branches[n-1].TLI)
		}
		branches = append(branches, Branch{uint32(tli), end})
	}
	return branches, nil
}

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

// Has reports whether position p lies within the upstream's WAL history. If so, a standby at p can
// follow the upstream without losing data.
func (l UpstreamWAL) Has(p Position) bool {
	if p.TLI == l.TLI {
		return p.LSN <= l.LSN
	}
	for _, b := range l.History {
		if b.TLI == p.TLI {
			return p.LSN <= b.End
		}
	}
	return false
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
	history, err := ParseHistory(string(text))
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
	x, xerr := ParseHistory(a)
	y, yerr := ParseHistory(b)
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
	history, perr := ParseHistory(string(text))
	if err != nil || perr != nil {
		return nil
	}
	return history
}

// LogIn returns the WAL of a timeline and its ancestors.
func LogIn(dir *walfile.Dir, timeline uint32) *walfile.Log {
	var branches []walfile.Branch
	for _, b := range HistoryIn(dir, timeline) {
		branches = append(branches, walfile.Branch{Timeline: b.TLI, End: b.End})
	}
	return dir.Log(timeline, branches)
}

// TimelineStart returns where a timeline begins according to its history file, or 0.
func TimelineStart(walDir string, timeline uint32) ha.LSN {
	history := HistoryIn(&walfile.Dir{Path: walDir}, timeline)
	if len(history) == 0 {
		return 0
	}
	return history[len(history)-1].End
}
