// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Tail is the part of a member's WAL that its upstream lacks.
type Tail struct {
	Dir *walfile.Dir // the WAL directory; nil if it could not be listed
	Log *walfile.Log // WAL of the member's timeline; nil if Dir is nil
	// Known holds the timelines and the position at which they diverge, if the engine knows them.
	Known ha.SavedWAL
	// Reported is the end of the WAL according to the server, or 0.
	Reported ha.LSN
	// Extra lists additional files in Dir to save if they exist, such as timeline histories.
	Extra []string
}

// examine counts the commits in the diverged WAL and returns the segments to save, in order of
// priority. It returns found=false if the upstream already has all of the member's WAL.
func (t Tail) examine(ctx context.Context) (s ha.SavedWAL, segments []walfile.Segment, found bool, err error) {
	s = t.Known
	s.Commits, s.End = ha.CommitsUnknown, t.Reported
	switch {
	case t.Dir == nil:
		return s, nil, true, nil
	case len(t.Log.Segments) == 0:
		s.Problem = "no WAL segment is readable"
		segments = slices.Clone(t.Dir.Segments)
		slices.SortStableFunc(segments, func(a, b walfile.Segment) int { return b.Modified.Compare(a.Modified) })
		return s, segments, s.Fork == 0 || t.Reported == 0 || t.Reported > s.Fork, nil
	case s.Fork == 0:
		s.Problem = "the point at which the WAL diverged is unknown"
		segments = slices.Clone(t.Log.Segments)
		slices.Reverse(segments)
		return s, segments, true, nil
	}
	sum, err := t.Log.Scan(ctx, s.Fork)
	if err != nil {
		return s, nil, false, err
	}
	// Corruption at the very end of the WAL can only be detected by comparing with the end position
	// that the server reported.
	end, intact, err := t.Log.Reach(ctx, max(sum.End, s.Fork), t.Reported)
	if sum.Gap == 0 && !intact {
		sum.Gap = end
	}
	s.End, s.FirstCommit = max(sum.End, t.Reported), sum.FirstCommit
	if sum.Gap == 0 {
		s.Commits, s.End = ha.CommitCount(sum.Commits), sum.End
	} else {
		s.Problem = fmt.Sprintf("WAL is missing or damaged at %v; %d commit records are readable", sum.Gap, sum.Commits)
	}
	return s, t.Log.From(s.Fork), sum.End != 0 || sum.Gap != 0, err
}

// identify returns an ID for the diverged WAL. The same WAL always gets the same ID, so that a
// repeated rejoin does not save it twice. WAL that could not be decoded is identified by the
// content of the files to save.
func (t Tail) identify(ctx context.Context, s ha.SavedWAL, names []string) string {
	h := sha256.New()
	fmt.Fprintln(h, s.Timeline, s.Fork, s.Commits, len(names))
	if s.Commits != ha.CommitsUnknown {
		fmt.Fprintln(h, t.Dir.SystemID, s.FirstCommit, s.End)
		names = nil
	}
	for _, name := range slices.Sorted(slices.Values(names)) {
		if f, err := t.Dir.OpenFile(name); err == nil {
			if ctx.Err() == nil {
				_, _ = io.Copy(h, f) // a file that cannot be read is reported when it is saved
			}
			f.Close()
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:4])
}

// WithHeldFork returns t with the fork of an earlier hold of the same WAL, if that fork is earlier or t has none. An engine that
// cannot compare WAL takes the position of a primary in the same term for the fork, and that position advances.
func (t Tail) WithHeldFork(ctx context.Context, held custody.HeldWAL) (Tail, error) {
	if held.Timeline != t.Known.Timeline || !held.Precedes(t.Known.Fork) {
		return t, nil
	}
	earlier := t
	earlier.Known.Fork, earlier.Known.ForkTimeline = held.Fork, held.Timeline
	if saved, _, _, err := earlier.examine(ctx); err != nil || saved.End != held.End {
		return t, err
	}
	return earlier, nil
}

// markConfirmed records in saved which of its commits standbys have confirmed. It returns an error only if ctx is done.
func (t Tail) markConfirmed(ctx context.Context, q *gate.Inquiry, saved *ha.SavedWAL) error {
	systemID := ""
	if t.Dir != nil && t.Dir.SystemID != 0 {
		systemID = strconv.FormatUint(t.Dir.SystemID, 10)
	}
	confirmed := q.MarkConfirmed(saved, systemID)
	if confirmed == 0 {
		return nil
	}
	last, err := t.Log.LastCommitTime(ctx, saved.Fork, confirmed)
	if !last.IsZero() {
		saved.LastConfirmed = max(saved.LastConfirmed, last.UnixNano())
	}
	return err
}
