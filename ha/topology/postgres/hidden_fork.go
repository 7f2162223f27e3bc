// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/wal"
)

// pg_rewind and streaming replication assume that a timeline ID identifies one sequence of WAL. That
// is false after two standbys were promoted separately, or after a standby was started without
// standby.signal. pg_rewind then finds no fork, or a later one, and leaves the member's own changes
// in its data.

// walEvidenceScript prints the history file with the name $1, and then $4 bytes at offset $3 of
// each segment with the number $2. The server may have that segment on several timelines.
const walEvidenceScript = `[ ! -f "$data/backup_label" ] || echo copied
[ ! -f "$data/standby.signal" ] || echo standby
[ ! -f "$data/pg_wal/$1" ] || sed 's/^/history:/' "$data/pg_wal/$1"
for file in "$data"/pg_wal/????????"$2"; do
	[ ! -f "$file" ] || printf '\nrecord:%s\n' "$(od -An -v -tx1 -j "$3" -N "$4" "$file" | tr -d ' \n')"
done`

// recordPrefix is the number of bytes that identify a checkpoint record. They include its checksum,
// even if a page header interrupts the record.
const recordPrefix = 48

// walEvidence describes the WAL of a stopped member.
type walEvidence struct {
	copied  bool            // the data is from a backup or a rewind, so its control file is not final
	standby bool            // the member starts as a standby
	history []topology.Fork // the ancestors of the member's timeline, if known
	records []string        // the bytes at the position of the latest checkpoint, in hexadecimal
}

func parseWALEvidence(output string) (e walEvidence) {
	var history strings.Builder
	for line := range strings.Lines(output) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), ":"); key {
		case "copied":
			e.copied = true
		case "standby":
			e.standby = true
		case "history":
			history.WriteString(value + "\n")
		case "record":
			e.records = append(e.records, value)
		}
	}
	e.history = parseHistory(history.String())
	return e
}

// checkHiddenFork returns ErrNeedsRebuild if a stopped member and its parent have different WAL under
// one timeline ID.
func (d *Driver) checkHiddenFork(ctx context.Context, m, parent topology.Member, c control, upstream topology.Position) error {
	checkpoint, err := wal.ParseLSN(c.field("Latest checkpoint location"))
	if err != nil {
		return fmt.Errorf("read the control file: %w", err)
	}
	size, err := strconv.ParseUint(c.field("Bytes per WAL segment"), 10, 32)
	if err != nil || size == 0 {
		return fmt.Errorf("the control file has the invalid WAL segment size %q", c.field("Bytes per WAL segment"))
	}
	offset := uint64(checkpoint) % size
	segment := fmt.Sprintf("%08X%08X", uint64(checkpoint)>>32, uint64(uint32(checkpoint))/size)
	output, err := d.run(ctx, m, walEvidenceScript, "", fmt.Sprintf("%08X.history", c.lastTimeline()), segment, fmt.Sprint(offset), fmt.Sprint(recordPrefix))
	if err != nil {
		return err
	}
	own, theirs := parseWALEvidence(output), ""
	if upstream.Contains(topology.Position{LSN: checkpoint + recordPrefix, Timeline: c.timeline("Latest checkpoint's TimeLineID")}) {
		// A new timeline begins with a copy of the segment in which it forks.
		timeline := timelineAt(upstream, checkpoint+wal.LSN(size-offset)-1)
		err = d.on(ctx, parent, func(p session) error {
			row, err := p.Row(ctx, fmt.Sprintf("SELECT encode(pg_read_binary_file('pg_wal/%08X%s', %d, %d, true), 'hex') AS bytes",
				timeline, segment, offset, recordPrefix))
			theirs = row["bytes"]
			return err
		})
	}
	if err == nil && own.hidesFork(c, upstream, theirs) {
		return fmt.Errorf("%w: it and %s have different WAL on timeline %d, which pg_rewind cannot undo", topology.ErrNeedsRebuild, parent.Address, c.lastTimeline())
	}
	return err
}

// hidesFork decides for checkHiddenFork. The upstream's bytes at the position of the member's latest
// checkpoint are theirs, which is empty if the upstream does not have that position.
func (e walEvidence) hidesFork(c control, upstream topology.Position, theirs string) bool {
	timeline := c.lastTimeline()
	if history, used := historyOf(upstream, timeline); used && len(history) > 0 && len(e.history) > 0 && !slices.Equal(history, e.history) {
		return true
	}
	if e.copied {
		return false
	}
	if theirs != "" && !slices.Contains(e.records, theirs) {
		return true
	}
	if timeline != upstream.Timeline {
		return false
	}
	// A former primary can stay on its timeline only if the upstream has its final record.
	switch c.field("Database cluster state") {
	case "shut down":
		return theirs == ""
	case "shut down in recovery", "in archive recovery":
		return false
	}
	return !e.standby // crash recovery appends a checkpoint
}

// historyOf returns the ancestors of a timeline, if it is p's timeline or one of its ancestors.
func historyOf(p topology.Position, timeline uint32) (history []topology.Fork, found bool) {
	if i := slices.IndexFunc(p.History, func(f topology.Fork) bool { return f.Timeline == timeline }); i >= 0 {
		return p.History[:i], true
	}
	return p.History, timeline == p.Timeline
}

// timelineAt returns the timeline that p's history has at a position.
func timelineAt(p topology.Position, at wal.LSN) uint32 {
	for _, f := range p.History {
		if at < f.End {
			return f.Timeline
		}
	}
	return p.Timeline
}
