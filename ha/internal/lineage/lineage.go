// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package lineage is the stored form of the list of points at which a primary began to write WAL.
//
// Hosts that are restored from snapshots reuse terms, timelines and revisions of the store, so none
// of these numbers shows that one copy of the records descends from another. The lineage does.
// Comparing two lineages shows where two copies of the records parted, and whether one of them
// confirms writes that the other lacks.
package lineage

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/history"
)

// kept is the length of a lineage. Records that are further apart cannot be compared.
const kept = 16

// Span is the WAL that was written after one promotion, or after one start of a stopped primary.
type Span struct {
	Term     uint64
	Holder   string
	Wall     int64 // when the term began; distinguishes two terms with the same number
	Timeline uint32
	Start    wal.LSN // the primary had no WAL beyond this position when the span began
	Lossless bool    // the primary claimed to have every acknowledged write of the previous span
	Previous wal.LSN // how far the previous span was confirmed when this one began
}

const spanFormat = "%d %s %x %d %x %t %x"

// List is a lineage, oldest span first.
type List []Span

// Parse returns nil for text that it cannot read. An unknown lineage proves nothing.
func Parse(text string) List {
	var l List
	for item := range strings.SplitSeq(text, ";") {
		s, ok := parseSpan(item)
		if !ok {
			return nil
		}
		l = append(l, s)
	}
	return l
}

// parseSpan reads spanFormat, and ignores further fields. Each election calls it for every span of
// every member, so it avoids fmt.Sscanf.
func parseSpan(text string) (Span, bool) {
	f := strings.Fields(text)
	if len(f) < 7 {
		return Span{}, false
	}
	term, termErr := strconv.ParseUint(f[0], 10, 64)
	wall, wallErr := strconv.ParseInt(f[2], 16, 64)
	timeline, timelineErr := strconv.ParseUint(f[3], 10, 32)
	start, startErr := strconv.ParseUint(f[4], 16, 64)
	lossless, losslessErr := strconv.ParseBool(f[5])
	previous, previousErr := strconv.ParseUint(f[6], 16, 64)
	s := Span{Term: term, Holder: f[1], Wall: wall, Timeline: uint32(timeline), Start: wal.LSN(start), Lossless: lossless, Previous: wal.LSN(previous)}
	return s, errors.Join(termErr, wallErr, timelineErr, startErr, losslessErr, previousErr) == nil
}

// String returns the text that [Parse] reads.
func (l List) String() string {
	items := make([]string, len(l))
	for i, s := range l {
		items[i] = fmt.Sprintf(spanFormat, s.Term, s.Holder, s.Wall, s.Timeline, uint64(s.Start), s.Lossless, uint64(s.Previous))
	}
	return strings.Join(items, ";")
}

// Append adds a span, and drops the oldest one if the lineage is full.
func (l List) Append(next Span) List { return append(l[max(0, len(l)-kept+1):], next) }

// Shared limits a position to the point at which the lineage has left its timeline. The WAL beyond that
// point is not part of any later timeline.
func (l List) Shared(timeline uint32, at wal.LSN) wal.LSN {
	later := history.At(timeline, history.Open)
	for _, s := range l {
		if s.Timeline > timeline && s.Start != 0 {
			later = later.Branch(s.Timeline, s.Start)
		}
	}
	return history.Compare(history.At(timeline, at), later).End
}

// Since returns the spans of both lineages from the last one that they share, or nil if they share
// none.
func (l List) Since(other List) (mine, theirs List) {
	for i := len(l) - 1; i >= 0; i-- {
		if j := slices.Index(other, l[i]); j >= 0 {
			return l[i:], other[j:]
		}
	}
	return nil, nil
}
