// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// Catalog lists the archives of a cluster.
type Catalog []Archive

// Archive holds the backups and the WAL of one database.
type Archive struct {
	Name    string
	Backups []Backup // oldest first
	// Written is when the archive last received WAL or a backup. [Tool.ReadWAL] sets it.
	Written time.Time
	// Err says why the archive's catalog cannot be read. Its backups are then unknown, and Backups is empty.
	Err error
	// Owners has the addresses of the members that may change the archive. It is empty until a primary has recorded them.
	Owners []string

	walID       string      // pgBackRest's directory for the WAL of the database
	lastSegment string      // set by [Tool.ReadWAL]
	arrivals    []time.Time // when each file of the WAL was archived; set by [Tool.ReadWAL]
}

// Backup is a backup that its tool has finished.
type Backup struct {
	Label      string
	Full       bool
	Start, End time.Time // End is rounded up to a whole second
	Size       int64     // of the restored database, in bytes
	StartLSN   ha.LSN
	EndLSN     ha.LSN
	EndSegment string
	Note       Note
	Damaged    bool // the tool has copied a page with a wrong checksum
	// Omitted lists the locations of the tablespaces that the backup lacks. Such a backup cannot be restored.
	Omitted   string
	external  string // gs_probackup's list of the directories that it has copied besides the data directory
	parent    string // the label of the backup on which an incremental one depends
	databases string // for gs_probackup, the digest of the inventory before the backup; empty if unknown
	owners    string // pgBackRest's ownersAnnotation
	stored    int64  // the size of its own files in the repository; 0 for gs_probackup in a directory

	// [Tool.ReadWAL] sets the following fields.

	Until      time.Time // when the last segment that can be replayed after the backup was archived; at least End
	Gap        bool      // the archive has later segments, after a missing one
	Abandoned  bool      // a failover has discarded WAL that the backup needs
	Incomplete bool      // the repository lacks a file of the backup, or of one on which it depends
	archived   time.Time // when the segment with its end was archived; zero if that is missing
}

// Note is what gausskit stores with a backup in the tool's catalog.
type Note struct {
	Days    int    // the retention period at that time
	Version int    // of the database's catalog
	Digest  string // of the configuration that a restore takes from the backup
}

// String returns the stored form. Later versions may append fields.
func (n Note) String() string { return fmt.Sprintf("%d-%d-%s", n.Days, n.Version, n.Digest) }

func parseNote(text string) (n Note) {
	if _, err := fmt.Sscan(strings.ReplaceAll(text, "-", " "), &n.Days, &n.Version, &n.Digest); err != nil {
		return Note{} // the backup was taken by hand
	}
	return n
}

// sorted orders the archives by age, and the backups of each with a function.
func (c Catalog) sorted(compare func(x, y Backup) int) Catalog {
	for _, a := range c {
		slices.SortFunc(a.Backups, compare)
	}
	slices.SortFunc(c, func(x, y Archive) int { return cmp.Or(x.began().Compare(y.began()), cmp.Compare(x.Name, y.Name)) })
	return c
}

func byLabel(x, y Backup) int { return cmp.Compare(x.Label, y.Label) }

func byDate(x, y Backup) int { return cmp.Or(x.Start.Compare(y.Start), byLabel(x, y)) }

func byPosition(x, y Backup) int { return cmp.Or(cmp.Compare(x.EndLSN, y.EndLSN), byDate(x, y)) }

// unreadable returns the error of an archive whose catalog cannot be read.
func unreadable(name string, cause error) Archive {
	return Archive{Name: name, Err: fmt.Errorf("cannot read the archive %s: %w", name, cause)}
}

// Find returns the archive of a name.
func (c Catalog) Find(name string) (Archive, bool) {
	if i := slices.IndexFunc(c, func(a Archive) bool { return a.Name == name }); i >= 0 {
		return c[i], true
	}
	return Archive{Name: name}, false
}

// began returns the end of the oldest backup, or zero.
func (a Archive) began() time.Time {
	if len(a.Backups) == 0 {
		return time.Time{}
	}
	return a.Backups[0].End
}

// newest returns the last backup that matches, or a backup without a label.
func (a Archive) newest(matches func(Backup) bool) Backup {
	for _, b := range slices.Backward(a.Backups) {
		if matches(b) {
			return b
		}
	}
	return Backup{}
}

// Latest returns the last backup, or a backup without a label.
func (a Archive) Latest() Backup { return a.newest(func(Backup) bool { return true }) }

// labeled returns the backup that has a label, or a backup without one.
func (a Archive) labeled(label string) Backup {
	return a.newest(func(b Backup) bool { return b.Label == label })
}

// usable reports whether a restore can start from the backup, and reach the cluster's WAL.
func (b Backup) usable() bool { return !b.Abandoned && !b.Incomplete && b.Omitted == "" }

// hasCompleteBefore reports whether a backup with all tablespaces has ended before a time.
func (a Archive) hasCompleteBefore(t time.Time) bool {
	return slices.ContainsFunc(a.Backups, func(b Backup) bool { return b.Omitted == "" && b.End.Before(t) })
}

// timelineOf returns the timeline of a segment, or 0 for another name.
func timelineOf(name string) uint32 {
	if !restore.IsSegment(name) {
		return 0
	}
	n, _ := strconv.ParseUint(name[:8], 16, 32) // IsSegment has accepted the name
	return uint32(n)
}

func lastTimeline(files map[string]time.Time) (last uint32) {
	for name := range files {
		last = max(last, timelineOf(name))
	}
	return last
}

// segmentSize derives the size of a segment from the name of the one in which the backup ends. Only the first
// segment of each 4 GiB fits several sizes, so the default is tried first.
func (a Archive) segmentSize() ha.LSN {
	const usual = 16 << 20
	fits := func(size ha.LSN) bool {
		return !slices.ContainsFunc(a.Backups, func(b Backup) bool {
			t := timelineOf(b.EndSegment)
			return restore.SegmentAt(t, b.EndLSN-1, size) != b.EndSegment && restore.SegmentAt(t, b.EndLSN, size) != b.EndSegment
		})
	}
	for size := ha.LSN(1 << 20); size <= 1<<30 && !fits(usual); size *= 2 {
		if fits(size) {
			return size
		}
	}
	return usual
}

// trace follows the WAL from each backup, as a restore would. It takes the times at which the files were
// archived, and the history of the last timeline that has a segment.
func (a *Archive) trace(files map[string]time.Time, history []pgformat.Branch) {
	size := a.segmentSize()
	w := walPath{size, lastTimeline(files), history}
	newest, tails := "", map[string]time.Time{}
	a.Written = a.Latest().End
	for name, at := range files {
		if restore.IsSegment(name) {
			newest, a.Written = max(newest, name), later(a.Written, at)
		} else if piece, _, _ := strings.Cut(name, "."); strings.HasSuffix(name, restore.TailSuffix) {
			tails[piece], a.Written = later(tails[piece], at), later(a.Written, at)
		}
	}
	a.lastSegment, a.arrivals = newest, slices.SortedFunc(maps.Values(files), time.Time.Compare)
	var end ha.LSN // the first missing segment after the previous backup
	var until time.Time
	for i := range a.Backups {
		b := &a.Backups[i]
		b.Until, b.Abandoned = b.End, w.abandons(*b)
		if b.Abandoned {
			continue
		}
		b.archived = files[w.nameAt(b.EndLSN-1)]
		if from := (b.EndLSN - 1) / size * size; from >= end {
			for end, until = from, (time.Time{}); !files[w.nameAt(end)].IsZero(); end += size {
				until = files[w.nameAt(end)]
			}
			until = later(until, files[w.nameAt(end)+".partial"]) // a restore reads the end of a timeline too
			until = later(until, tails[w.nameAt(end)])
		}
		b.Until, b.Gap = later(b.End, until), w.nameAt(end) < newest
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Period is a span of time to which a database can be restored.
type Period struct{ From, To time.Time }

// TimeLayout formats a time so that it can be copied to setup.restore.time.
const TimeLayout = "2006-01-02 15:04:05-07:00"

// Periods returns the times to which the archive can restore its database. It needs [Tool.ReadWAL].
func (a Archive) Periods() (list []Period) {
	for _, b := range a.Backups {
		switch last := len(list) - 1; {
		case !b.usable():
		case last >= 0 && !b.End.After(list[last].To.Add(time.Second)):
			list[last].To = later(list[last].To, b.Until)
		default:
			list = append(list, Period{b.End, b.Until})
		}
	}
	return list
}
