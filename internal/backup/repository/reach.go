// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Reach says how far a restore without a target gets.
type Reach struct {
	Backup   Backup // from which the restore starts; without a label if there is none
	Timeline uint32 // that the restore follows
	End      ha.LSN // of the WAL that it replays; 0 if the backup cannot be restored
	// Missing names the backup or the WAL file whose absence stops the restore before the end of the archive.
	Missing string
}

// walPath is the WAL that a restore follows: the archive's last timeline, and its ancestors.
type walPath struct {
	size    ha.LSN // of a segment
	last    uint32
	history []pgformat.Branch // of the last timeline
}

// nameAt returns the segment with a position. The segment of a switch is read from the new timeline.
func (w walPath) nameAt(at ha.LSN) string {
	if i := slices.IndexFunc(w.history, func(b pgformat.Branch) bool { return at/w.size < ha.LSN(b.End)/w.size }); i >= 0 {
		return restore.SegmentAt(w.history[i].TLI, at, w.size)
	}
	return restore.SegmentAt(w.last, at, w.size)
}

// abandons reports whether the path leaves a backup's timeline before the end of that backup.
func (w walPath) abandons(b Backup) bool {
	timeline := timelineOf(b.EndSegment)
	inHistory := slices.ContainsFunc(w.history, func(h pgformat.Branch) bool { return h.TLI == timeline && b.EndLSN <= ha.LSN(h.End) })
	return timeline < w.last && len(w.history) > 0 && !inHistory
}

// base returns the backup from which a restore without a target starts.
func (a Archive) base(w walPath) Backup {
	return a.newest(func(b Backup) bool { return b.Omitted == "" && !w.abandons(b) })
}

// lostAncestor returns the label of a backup that a restore of b needs, and that is not stored.
func (a Archive) lostAncestor(b Backup, stored func(label string) bool) string {
	label := b.Label
	for range len(a.Backups) + 1 { // a damaged catalog may have a cycle
		if label == "" || a.labeled(label).Label == "" || !stored(label) {
			break
		}
		label = a.labeled(label).parent
	}
	return label
}

// reach follows the WAL after a backup. It takes the names of the segments and history files, and the first position that
// the restore reads from the archive. If that is the backup's end, the backup contains the WAL that it needs.
func (w walPath) reach(b Backup, from ha.LSN, files map[string]bool) Reach {
	own := timelineOf(b.EndSegment)
	r := Reach{Backup: b, Timeline: max(own, w.last)}
	if len(w.history) == 0 || w.last < own {
		w.last, w.history = own, nil
	}
	end := from / w.size * w.size
	if from == b.EndLSN {
		end = (from - 1) / w.size * w.size
	}
	for files[w.nameAt(end)] {
		end += w.size
	}
	r.End = max(end, from)
	next := w.nameAt(end)
	for name := range files {
		if restore.IsSegment(name) && name > next {
			r.Missing = next
		}
	}
	// The server looks for the newest timeline by counting up.
	for timeline := r.Timeline; timeline > own; timeline-- {
		if name := walfile.HistoryName(timeline); !files[name] {
			r.Missing, r.End = name, min(r.End, w.startOf(timeline))
		}
	}
	if r.End < b.EndLSN {
		r.Missing, r.End = next, 0
	}
	return r
}

// startOf returns the position at which the path leaves the timelines before the given one.
func (w walPath) startOf(timeline uint32) ha.LSN {
	for _, b := range slices.Backward(w.history) {
		if b.TLI < timeline {
			return ha.LSN(b.End)
		}
	}
	return ^ha.LSN(0)
}

// Listings remembers the directories of an archive that had all their segments. Each call of [Tool.Reach] reads only one
// of those again, so its cost does not grow with the WAL since the last backup. The zero value is ready to use.
type Listings struct {
	full map[string][]string
	turn int

	complete   string // the label of a backup that had all its files
	completeAt time.Time
}

// read returns the names in the directories. A directory is full if it has the given number of segments.
func (l *Listings) read(dirs []string, capacity int, list func(dir string) ([]string, error)) (all []string, err error) {
	maps.DeleteFunc(l.full, func(dir string, _ []string) bool { return !slices.Contains(dirs, dir) })
	if known := slices.Sorted(maps.Keys(l.full)); len(known) > 0 {
		l.turn++
		delete(l.full, known[l.turn%len(known)])
	}
	if l.full == nil {
		l.full = map[string][]string{}
	}
	for _, dir := range dirs {
		names, known := l.full[dir]
		if !known {
			if names, err = list(dir); err != nil {
				return nil, err
			}
		}
		if len(names) >= capacity {
			l.full[dir] = names
		}
		all = append(all, names...)
	}
	return all, nil
}

// lackedFiles returns [Reach].Missing if a backup is incomplete. It checks a complete one only once an hour.
func (l *Listings) lackedFiles(ctx context.Context, a Archive, b Backup, findIncomplete func(context.Context, *Archive) error) (string, error) {
	if l.complete == b.Label && time.Since(l.completeAt) <= time.Hour {
		return "", nil
	}
	a.Backups = slices.Clone(a.Backups)
	if err := findIncomplete(ctx, &a); err != nil {
		return "", err
	}
	if a.labeled(b.Label).Incomplete {
		return "files that backup " + b.Label + " needs", nil
	}
	l.complete, l.completeAt = b.Label, time.Now()
	return "", nil
}

// names lists one directory of the repository. A missing directory is empty.
func (p pgBackRest) names(ctx context.Context, dir string) ([]string, error) {
	out, err := p.run(ctx, shortTimeout, p.command(briefIO, "repo-ls", dir))
	return strings.Fields(string(out)), err
}

// segmentsIn lists the segments in a directory, without their checksums.
func (p pgBackRest) segmentsIn(ctx context.Context, dir string) (segments []string, err error) {
	names, err := p.names(ctx, dir)
	for _, file := range names {
		if name, _, _ := strings.Cut(file, "-"); restore.IsSegment(name) && !strings.HasSuffix(file, ".tmp") {
			segments = append(segments, name)
		}
	}
	return segments, err
}

// walDirLength is the length of the part of a segment's name that names its directory: the timeline and 4 GiB of WAL.
const walDirLength = 16

func (p pgBackRest) Reach(ctx context.Context, a Archive, seen *Listings) (Reach, error) {
	if len(a.Backups) == 0 {
		return Reach{}, nil
	}
	root := path.Join("archive", a.Name, a.walID)
	entries, err := p.names(ctx, root)
	if err != nil {
		return Reach{}, err
	}
	w, files := walPath{size: a.segmentSize()}, map[string]bool{}
	var dirs []string
	for _, name := range entries {
		files[name] = true
		if timeline := timelineOf(name + "00000000"); timeline != 0 {
			w.last, dirs = max(w.last, timeline), append(dirs, name)
		}
	}
	if name := walfile.HistoryName(w.last); files[name] {
		if w.history, err = p.readHistory(ctx, path.Join(root, name)); err != nil {
			return Reach{}, err
		}
	}
	b := a.base(w)
	if b.Label == "" {
		return Reach{}, nil
	}
	if missing, err := seen.lackedFiles(ctx, a, b, p.findIncomplete); missing != "" || err != nil {
		return Reach{Backup: b, Missing: missing}, err
	}
	labels, err := p.names(ctx, "backup/"+a.Name)
	if err != nil {
		return Reach{}, err
	}
	if lost := a.lostAncestor(b, func(label string) bool { return slices.Contains(labels, label) }); lost != "" {
		return Reach{Backup: b, Missing: "backup " + lost}, nil
	}
	var needed []string
	for _, dir := range dirs {
		if dir >= restore.SegmentAt(timelineOf(b.EndSegment), b.StartLSN, w.size)[:walDirLength] {
			needed = append(needed, path.Join(root, dir))
		}
	}
	segments, err := seen.read(needed, int(1<<32/w.size), func(dir string) ([]string, error) { return p.segmentsIn(ctx, dir) })
	if err != nil {
		return Reach{}, err
	}
	for _, name := range segments {
		files[name] = true
	}
	return w.reach(b, b.StartLSN, files), nil
}

func (p probackup) Reach(ctx context.Context, a Archive, _ *Listings) (Reach, error) {
	w := walPath{size: gaussSegmentSize}
	b := a.base(w)
	if b.Label == "" {
		return Reach{}, nil
	}
	if lost := a.lostAncestor(b, func(string) bool { return true }); lost != "" {
		return Reach{Backup: b, Missing: "backup " + lost}, nil
	}
	out, err := p.shell(ctx, shortTimeout, `ls -f "$1"`, p.path("wal", a.Name)) // it reads only the directory
	if err != nil {
		return Reach{}, err
	}
	files := map[string]bool{}
	for file := range strings.FieldsSeq(string(out)) {
		if name, compressed := strings.CutSuffix(file, ".gz"); compressed {
			files[name] = true
		}
	}
	return w.reach(b, b.EndLSN, files), nil
}
