// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// The server takes any segment that it cannot fetch or parse for the end of the archive
// (RestoreArchivedFile in xlogarchive.c), and opens the database without the later changes. A restore
// without a target therefore looks for evidence that the archive goes on.

// ending checks the end of one replay.
type ending struct {
	job    *Job
	replay *Replay
	size   ha.LSN // of a segment
	// timeline and next identify the first segment that was not replayed.
	timeline uint32
	next     ha.LSN
	// lastTimeline is the highest timeline that the restore was meant to follow.
	lastTimeline uint32
	// partial is true if the replay ended in the .partial file of that segment.
	partial bool
}

func (j *Job) newEnding(plan Recovery, r *Replay) *ending {
	e := &ending{job: j, replay: r, size: j.segmentSize(), lastTimeline: ^uint32(0)}
	last := slices.Max(r.recent)
	e.timeline, e.next = timelineOf(last), max(startOf(last, e.size), r.End-r.End%e.size)+e.size
	if last == j.partialSegment() {
		e.next, e.partial = startOf(last, e.size), true
	}
	if plan.choosesTimeline() {
		n, _ := strconv.ParseUint(plan[timelineTarget], 0, 32) // "current" is the timeline that was replayed
		e.lastTimeline = max(uint32(n), e.timeline)
	}
	return e
}

func (j *Job) walDir() string {
	if j.Format == walfile.OpenGauss {
		return filepath.Join(j.DataDir, "pg_xlog")
	}
	return filepath.Join(j.DataDir, "pg_wal")
}

func (j *Job) segmentSize() ha.LSN {
	if j.storage != nil {
		return dssdb.SegmentSize
	}
	if dir, err := walfile.Open(j.walDir(), j.Format); err == nil && dir.SegmentSize != 0 {
		return ha.LSN(dir.SegmentSize)
	}
	return ha.LSN(16 * ha.MiB)
}

func (e *ending) nextName() string { return SegmentAt(e.timeline, e.next, e.size) }

// goesOn describes the evidence that the archive has WAL that was not replayed. It returns "" if
// there is none.
func (e *ending) goesOn(ctx context.Context, before survey) (string, error) {
	if file := e.replay.unreadable; file != "" && (!IsSegment(file) || startOf(file, e.size) >= e.next) {
		return fmt.Sprintf("%s cannot be read (%.200s)", file, e.replay.readError), nil
	}
	if why, err := e.damage(ctx); why != "" || err != nil {
		return why, err
	}
	if e.partial {
		if found, err := e.has(ctx, e.nextName()); found || err != nil {
			return fmt.Sprintf("it has the complete segment %s, but the server could fetch only its beginning", e.nextName()), err
		}
	}
	// The backup tool lists only the newest segment, which says nothing about an earlier timeline.
	hidden := before.exact && timelineOf(slices.Max(before.segments)) > e.lastTimeline
	if before.covers(e.replay) && !hidden {
		return e.listed(before), nil
	}
	return e.search(ctx)
}

// listed looks for a later segment in a list.
func (e *ending) listed(s survey) string {
	if e.job.inPieces {
		return e.job.laterPiece(s)
	}
	for _, name := range slices.Backward(s.segments) {
		if t := timelineOf(name); name >= e.nextName() && t <= e.lastTimeline {
			return e.gapBefore(name)
		}
	}
	return ""
}

func (e *ending) gapBefore(segment string) string {
	if t := timelineOf(segment); t != e.timeline {
		return fmt.Sprintf("it has %s on the later timeline %d, which the server did not reach; a history file or the segment %s is missing, or a major upgrade began that timeline and needs a later backup", segment, t, e.nextName())
	}
	return fmt.Sprintf("it has %s, but the server could not fetch %s (a major upgrade also leaves such a gap, and needs a later backup)", segment, e.nextName())
}

// damage fetches the last segments again, and checks that the replay reached their end. An archived
// segment is always complete. Fetching them also shows that the archive is still available.
func (e *ending) damage(ctx context.Context) (string, error) {
	end := e.replay.End
	names := slices.DeleteFunc(slices.Sorted(slices.Values(e.replay.recent)), func(name string) bool {
		return timelineOf(name) != e.timeline || startOf(name, e.size)+e.size <= end
	})
	replayedAll := len(names) == 0 // the WAL inside the backup is newer than the archive
	if replayedAll {
		names = []string{slices.Max(e.replay.recent)}
	}
	dir := filepath.Join(workDir, "last")
	if err := engine.MakeDir(filepath.Join(e.job.DataDir, dir), e.job.Account.Owner); err != nil {
		return "", err
	}
	for _, name := range names {
		archived := name
		if name == e.job.partialSegment() {
			archived += ".partial"
		}
		if code, err := e.job.fetchTo(ctx, archived, filepath.Join(dir, name), io.Discard); err != nil {
			return "", err
		} else if code != 0 {
			return fmt.Sprintf("it became unavailable during the restore (exit code %d for %s, which was fetched before)", code, name), nil
		}
	}
	if replayedAll {
		return "", nil
	}
	files, err := walfile.Open(filepath.Join(e.job.DataDir, dir), e.job.Format)
	if err != nil {
		return "", err
	}
	log := files.Log(e.timeline, nil)
	limit := e.next
	if e.partial {
		limit += e.size
	}
	reached, intact, err := log.Reach(ctx, end, limit)
	if err != nil || (intact && len(log.Segments) > 0) {
		return "", err
	}
	// A command may deliver an incomplete segment on purpose, and the padding of openGauss's segments
	// is not specified. In these cases, only valid records after the end are evidence.
	if e.partial || strings.Contains(e.job.walCommand, ".partial") || e.job.Format == walfile.OpenGauss {
		if rest, err := log.Scan(ctx, reached); err != nil || rest.Gap == 0 {
			return "", err
		}
	}
	return fmt.Sprintf("its segment %s is damaged at %s", SegmentAt(e.timeline, reached, e.size), reached), nil
}

// The limits of a search in an archive that cannot be listed. docs/operate/restore.md states them.
const (
	searchedSegments  = 1 << 14 // how far the search goes
	searchDensity     = 32      // a gap is found if it is at most this many times as long as the WAL after it
	searchedTimelines = 32
)

// search asks the archive for later files, one at a time.
func (e *ending) search(ctx context.Context) (string, error) {
	// The source may have archived the next segment after the server asked for it. That explanation
	// holds only if the server's request ended as a request for an absent file does.
	absent, err := e.job.fetchFile(ctx, SegmentAt(e.timeline, e.next+searchedSegments<<8*e.size, e.size), workDir)
	if err != nil {
		return "", err
	}
	if code := e.job.exitCodeFor(e.nextName()); code != 0 && code != absent {
		return fmt.Sprintf("the command failed for %s with exit code %d, whereas it exits with %d for an absent file", e.nextName(), code, absent), nil
	}
	found, err := e.firstFrom(ctx, e.timeline, e.next, searchedSegments)
	for t := e.timeline + 1; err == nil && found == "" && t <= min(e.timeline+searchedTimelines, e.lastTimeline); t++ {
		found, err = e.firstOfTimeline(ctx, t)
	}
	if err != nil || found == "" {
		return "", err
	}
	if grown, err := e.has(ctx, e.nextName()); err != nil || grown {
		return "", err
	}
	if found[8:] == e.nextName()[8:] && slices.Contains(e.replay.histories, walfile.HistoryName(timelineOf(found))) {
		return "", nil // the server asked for this segment too, so it is new
	}
	return e.gapBefore(found), nil
}

func (e *ending) has(ctx context.Context, name string) (bool, error) {
	code, err := e.job.fetchFile(ctx, name, workDir)
	if err != nil {
		return false, err
	}
	return code == 0, os.RemoveAll(filepath.Join(e.job.DataDir, workDir, name))
}

// firstFrom returns a segment of a timeline that is at most count segments after a position, or "".
func (e *ending) firstFrom(ctx context.Context, timeline uint32, from, count ha.LSN) (string, error) {
	for n := ha.LSN(0); n < count; n += max(1, n/searchDensity) {
		name := SegmentAt(timeline, from+n*e.size, e.size)
		if found, err := e.has(ctx, name); found || err != nil {
			return name, err
		}
	}
	return "", nil
}

// firstOfTimeline returns an early segment of a timeline, or "". The history file says where the
// timeline begins. Without that file, the timeline is assumed to begin where the replay ended.
func (e *ending) firstOfTimeline(ctx context.Context, timeline uint32) (string, error) {
	name := walfile.HistoryName(timeline)
	if code, err := e.job.fetchFile(ctx, name, workDir); err != nil {
		return "", err
	} else if code != 0 {
		return e.firstFrom(ctx, timeline, e.next-e.size, 2)
	}
	text, err := os.ReadFile(filepath.Join(e.job.DataDir, workDir, name))
	if err != nil {
		return "", err
	}
	begins := e.next
	for line := range strings.Lines(string(text)) { // parent timeline, position and reason
		if fields := strings.Fields(line); len(fields) > 1 {
			if at, err := ha.ParseLSN(fields[1]); err == nil {
				begins = at
			}
		}
	}
	return e.firstFrom(ctx, timeline, begins, 2*searchDensity)
}
