// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// history is a model of a cluster and its repository. It knows the truth, and gives the code under test only what a
// tool would list. Each segment ends with a commit.
type history struct {
	random *rand.Rand
	gauss  bool
	days   int
	now    time.Time
	events []string

	databases []*modelDatabase // those that have an archive
	serving   *modelDatabase
	aside     []*modelDatabase // the latest last
	lives     []life
	outage    bool // the repository accepts no WAL

	// The events that excuse a refusal.
	undone, clockJumped bool
}

// life says from when on a database was serving. It is nil while the files move.
type life struct {
	from     time.Time
	database *modelDatabase
}

type modelDatabase struct {
	name     string
	wal      []modelSegment // by number, without what failovers have discarded
	archived int            // the number of the first segment that waits
	files    map[string]time.Time
	branches []pgformat.Branch
	backups  []*modelBackup
	verified *modelBackup
}

type modelSegment struct {
	name   string
	commit time.Time
}

type modelBackup struct {
	Backup              // as the tool lists it, with the times of the host's clock
	ended     time.Time // truly
	last      int       // the number of the segment in which it ends
	abandoned bool
}

func newHistory(seed uint64) *history {
	random := rand.New(rand.NewPCG(seed, 1))
	h := &history{random: random, gauss: seed%2 == 0, days: 1 + random.IntN(4), now: onDay(1)}
	h.create()
	return h
}

func (h *history) note(format string, args ...any) {
	h.events = append(h.events, h.now.Format(time.DateTime)+" "+fmt.Sprintf(format, args...))
}

func (h *history) oneIn(n int) bool { return h.random.IntN(n) == 0 }

func (h *history) pass(most time.Duration) {
	h.now = h.now.Add(time.Duration(5+h.random.IntN(int(most/time.Second))) * time.Second)
}

func (h *history) serve(d *modelDatabase) {
	h.serving = d
	h.lives = append(h.lives, life{h.now, d})
}

// servingAt returns the database that was serving at a time, or nil.
func (h *history) servingAt(t time.Time) (d *modelDatabase) {
	for _, l := range h.lives {
		if !l.from.After(t) {
			d = l.database
		}
	}
	return d
}

// create starts a new database.
func (h *history) create() {
	d := &modelDatabase{name: fmt.Sprint(h.now.Unix() << 32), files: map[string]time.Time{}, wal: make([]modelSegment, 1), archived: 1}
	if h.gauss {
		d.name = "7" + h.now.Format("-20060102-150405")
	}
	h.pass(time.Minute)
	h.databases = append(h.databases, d)
	h.serve(d)
	h.note("%s starts", d.name)
}

// write fills a segment within a time, and archives those that wait.
func (h *history) write(within time.Duration) {
	h.pass(within)
	d := h.serving
	d.wal = append(d.wal, modelSegment{restore.SegmentAt(uint32(len(d.branches)+1), ha.LSN(len(d.wal))*segment, segment), h.now})
	for ; !h.outage && d.archived < len(d.wal); d.archived++ {
		d.files[d.wal[d.archived].name] = h.now
	}
}

// backUp takes a backup on a host whose clock is off by an offset.
func (h *history) backUp(offset time.Duration) {
	if h.outage {
		return
	}
	d, start := h.serving, h.now
	h.write(3 * time.Hour)
	last := len(d.wal) - 1
	b := &modelBackup{ended: h.now, last: last, Backup: Backup{
		Label: fmt.Sprint(h.now.Unix()), Full: len(d.backups) == 0 || h.oneIn(3), Start: start.Add(offset), End: h.now.Add(offset),
		StartLSN: ha.LSN(last) * segment, EndLSN: ha.LSN(last)*segment + 100, EndSegment: d.wal[last].name, Note: Note{Days: h.days, Version: 15},
		Damaged: !h.gauss && h.oneIn(10), Incomplete: h.oneIn(6),
	}}
	if h.gauss {
		b.Note.Version = firstGaussVersion
	}
	if !b.Full {
		parent := d.backups[len(d.backups)-1]
		b.Full = parent.abandoned || (h.gauss && (offset != 0 || parent.End != parent.ended)) // gs_probackup chooses the parent by date
		if !b.Full {
			b.parent, b.Incomplete, b.Damaged = parent.Label, b.Incomplete || parent.Incomplete, b.Damaged || parent.Damaged
		}
	}
	d.backups = append(d.backups, b)
	h.clockJumped = h.clockJumped || offset != 0
	h.note("backup %s: full %t, incomplete %t, damaged %t, clock %v", b.Label, b.Full, b.Incomplete, b.Damaged, offset)
}

// verify marks the newest backup as the last verified one.
func (h *history) verify() {
	if d := h.serving; len(d.backups) > 0 {
		if b := d.backups[len(d.backups)-1]; !b.Incomplete && !b.Damaged && !b.abandoned {
			d.verified = b
			h.note("%s is verified", b.Label)
		}
	}
}

// failOver begins a timeline in the last segment, which discards the end of a backup there.
func (h *history) failOver() {
	d := h.serving
	fork := len(d.wal) - 1
	if h.gauss || h.outage || d.archived <= fork || fork < 2 {
		return
	}
	if n := len(d.branches); n > 0 && int(d.branches[n-1].End/segment) == fork {
		return
	}
	for _, b := range d.backups {
		b.abandoned = b.abandoned || b.last == fork
	}
	d.branches = append(d.branches, pgformat.Branch{TLI: uint32(len(d.branches) + 1), End: ha.LSN(fork)*segment + 50})
	d.wal, d.archived = d.wal[:fork], fork
	h.write(time.Minute)
	h.note("failover in segment %d", fork)
}

// discard drops the WAL that waits for the repository.
func (h *history) discard() {
	if d := h.serving; d.archived < len(d.wal) {
		d.archived = len(d.wal)
		h.note("the waiting WAL is discarded")
	}
}

// stop shuts the database down, and sets it aside.
func (h *history) stop() *modelDatabase {
	d := h.serving
	h.write(time.Minute)
	h.serve(nil)
	h.pass(10 * time.Minute)
	return d
}

func (h *history) restore() {
	if !h.outage {
		h.aside = append(h.aside, h.stop())
		h.create()
	}
}

func (h *history) undo() {
	last := len(h.aside) - 1
	if last < 0 || !slices.Contains(h.databases, h.aside[last]) {
		return
	}
	h.stop()
	h.serve(h.aside[last])
	h.aside, h.undone = h.aside[:last], true
	h.note("%s is brought back", h.serving.name)
}

// step plays one random event.
func (h *history) step() {
	switch n := h.random.IntN(100); {
	case n < 25:
		h.backUp(0)
	case n < 27:
		h.backUp(time.Duration(h.random.IntN(2*240)-240) * time.Hour)
	case n < 30:
		h.verify()
	case n < 34:
		h.failOver()
	case n < 37, h.outage && n < 55:
		h.outage = !h.outage
		h.note("outage: %t", h.outage)
	case n < 57:
		h.discard()
	case n < 61:
		h.restore()
	case n < 66:
		h.undo()
	default:
		h.write(12 * time.Hour)
	}
}

// list returns a database's archive as [Tool.List] and [Tool.ReadWAL] do.
func (h *history) list(d *modelDatabase) Archive {
	a := Archive{Name: d.name}
	for _, b := range d.backups {
		a.Backups = append(a.Backups, b.Backup)
	}
	if h.gauss {
		a.sortForProbackup(h.now)
	}
	a.trace(d.files, d.branches)
	a.Written = later(a.Written, a.created()) // the tool's own files
	return a
}

func (h *history) catalog() (c Catalog) {
	for _, d := range h.databases {
		c = append(c, h.list(d))
	}
	slices.SortStableFunc(c, func(x, y Archive) int { return x.began().Compare(y.began()) })
	return c
}

// expire deletes as the tools do.
func (h *history) expire() {
	d := h.serving
	if h.outage || len(d.backups) == 0 {
		return
	}
	var verified time.Time
	if d.verified != nil {
		verified = d.verified.Start.Add(time.Second)
	}
	a, all := h.list(d), h.catalog()
	fulls := a.NeededFulls(h.days, h.now, verified)
	kept := a.retained(fulls)
	if !h.gauss { // pgBackRest counts in the order of its labels
		first := len(a.Backups)
		for left := fulls; left > 0; {
			if first--; a.Backups[first].Full {
				left--
			}
		}
		kept = a.Backups[first:]
	}
	d.backups = slices.DeleteFunc(d.backups, func(b *modelBackup) bool { return Archive{Backups: kept}.labeled(b.Label).Label == "" })
	needed := Setup{}.firstNeeded(kept)
	maps.DeleteFunc(d.files, func(name string, _ time.Time) bool { return isBefore(name, needed) })
	deleted := all.Expendable(a, h.days, h.now)
	h.databases = slices.DeleteFunc(h.databases, func(d *modelDatabase) bool { return slices.Contains(deleted, d.name) })
	if len(d.backups) < len(a.Backups) || deleted != nil {
		h.note("the expiry keeps %d full backups, and deletes the archives %v", fulls, deleted)
	}
}

func (h *history) database(name string) *modelDatabase {
	return h.databases[slices.IndexFunc(h.databases, func(d *modelDatabase) bool { return d.name == name })]
}

func (d *modelDatabase) backup(label string) *modelBackup {
	return d.backups[slices.IndexFunc(d.backups, func(b *modelBackup) bool { return b.Label == label })]
}

// replays reports whether a restore from a backup to a time succeeds.
func (d *modelDatabase) replays(b *modelBackup, t time.Time) bool {
	if b.Incomplete || b.abandoned || b.ended.After(t) {
		return false
	}
	for _, s := range d.wal[b.last:] {
		if d.files[s.name].IsZero() {
			return false
		}
		if s.commit.After(t) {
			return true
		}
	}
	return false
}

// isRestorable reports whether the database that was serving at a time can be restored to it, from any backup.
func (h *history) isRestorable(t time.Time) bool {
	d := h.servingAt(t)
	return slices.Contains(h.databases, d) && slices.ContainsFunc(d.backups, func(b *modelBackup) bool { return d.replays(b, t) })
}

// moments returns the times after from that are just before a commit, just after one, or just after a database has begun to serve.
func (h *history) moments(from time.Time) (list []time.Time) {
	for _, d := range h.databases {
		for _, s := range d.wal {
			list = append(list, s.commit.Add(-1500*time.Millisecond), s.commit.Add(1500*time.Millisecond))
		}
	}
	for _, l := range h.lives {
		list = append(list, l.from.Add(1500*time.Millisecond))
	}
	return slices.DeleteFunc(append(list, from), func(t time.Time) bool { return t.Before(from) })
}
