// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/ha/wal"
)

// Markers are files in the data directory, so they roll back with a snapshot of the data. Backups and rewinds skip their prefix.
const (
	// HeldMarker exists while a rejoin waits for an operator. It is empty unless the member is one side of a fork on
	// the same timeline, which restore_command tests.
	HeldMarker = "pgsql_tmp.rejoin-held"
	// BarredFile lists in its first line the segments that restore_command rejects, or has BarredAll. Its second line
	// is the position of the record after which the bar may be lifted.
	BarredFile, BarredAll = "pgsql_tmp.barred-segments", "all"
	// StartsFile records the starts of the server. Other members read it through SQL.
	StartsFile = "pgsql_tmp.starts.json"

	lostMarker        = "pgsql_tmp.lost-wal"
	openedMarker      = "pgsql_tmp.opened"
	overwrittenMarker = "pgsql_tmp.wal-overwritten"
	ownEndMarker      = "pgsql_tmp.own-wal-end"
)

// IncompleteMarker is a file in the run directory. An engine writes it before it creates, rewinds or replaces the data.
const IncompleteMarker = "incomplete"

// The contents of HeldMarker and lostMarker. A position follows heldFork.
const (
	heldFork, heldOverwritten = "fork ", "overwritten"
	lostGap, lostShort        = "gap", "short"
)

// Ledger reads, writes and clears the files that record doubts about one member's data.
type Ledger struct {
	Data, Run Dir
	// ServerCompares is true if only the servers can compare their WAL; see [HeldUncompared].
	ServerCompares bool

	lastRecord sync.Mutex // guards changes of lastRecordNote
}

// Marks is the content of the markers. A position is 0 if its marker is absent or unreadable.
type Marks struct {
	Doubts      Doubt
	Fork        wal.LSN // where the WAL begins to differ from the upstream's
	Opened      wal.LSN // the last known position as a standby
	Overwritten wal.LSN
	// OwnEnd is where the WAL from the archive begins; see ha.Observation. If its marker is unreadable, all WAL counts as such.
	OwnEnd     wal.LSN
	Unreadable error // the cause of UnreadableMarker
}

// Facts returns the evidence that the markers provide.
func (m Marks) Facts() Facts {
	return Facts{Found: m.Doubts, Checked: Overwritten | UnreadableMarker | Opened | Held | HeldUncompared | ShortWAL | WALGap}
}

// Allow reports whether the markers allow an act without consent.
func (m Marks) Allow(act Act) bool { return Judge(act, m.Facts()).Ruling == Allow }

// Marks reads the markers. One that cannot be read raises its own doubt, and UnreadableMarker.
func (l *Ledger) Marks() (m Marks) {
	read := func(name string, doubt Doubt, parse func(string) bool) {
		found, err := load(l.Data, name, parse)
		if found {
			m.Doubts |= doubt
		}
		if err != nil {
			m.Doubts, m.Unreadable = m.Doubts|UnreadableMarker, err
		}
	}
	held := Held
	if l.ServerCompares {
		held = HeldUncompared
	}
	read(HeldMarker, held, func(text string) bool {
		if at, forked := strings.CutPrefix(text, heldFork); forked {
			m.Doubts |= Forked
			return position(&m.Fork)(at)
		}
		return text == "" || text == heldOverwritten
	})
	read(lostMarker, WALGap, func(text string) bool {
		if text == lostShort {
			m.Doubts |= ShortWAL
		}
		return text == lostShort || text == lostGap
	})
	read(openedMarker, Opened, position(&m.Opened))
	read(overwrittenMarker, Overwritten, position(&m.Overwritten))
	if _, err := load(l.Data, ownEndMarker, position(&m.OwnEnd)); err != nil {
		m.OwnEnd = 1
	}
	return m
}

// MarksIn reads the markers of a data directory, for programs other than its manager.
func MarksIn(dataDir string) Marks { return (&Ledger{Data: Disk{Path: dataDir}}).Marks() }

// load passes the text of a file, if it exists, to a function that reports whether the text is valid.
func load(dir Dir, name string, parse func(string) bool) (found bool, err error) {
	text, found, err := dir.Read(name)
	if found && err == nil && !parse(strings.TrimSpace(text)) {
		err = fmt.Errorf("%s has the invalid content %.20q", name, text)
	}
	return found, err
}

func position(to *wal.LSN) func(string) bool {
	return func(text string) bool {
		*to, _ = wal.ParseLSN(text) // 0 after an error
		return *to != 0
	}
}

// create writes a marker unless it exists.
func (l *Ledger) create(name, text string) error {
	if _, found, _ := l.Data.Read(name); found { // Marks reports an unreadable one
		return nil
	}
	return l.Data.Write(name, text)
}

// Hold records that a rejoin waits for an operator. The argument is the position of a fork on the same timeline, or 0.
func (l *Ledger) Hold(fork wal.LSN) error {
	switch m := l.Marks(); {
	case m.Overwritten != 0:
		return l.Data.Write(HeldMarker, heldOverwritten)
	case fork != 0:
		return l.Data.Write(HeldMarker, heldFork+fork.String())
	case m.Unreadable != nil: // replacing the marker would end that doubt
		return l.create(HeldMarker, "")
	}
	return l.Data.Write(HeldMarker, "")
}

// NoteOverwritten records [Overwritten], and holds the member. Each marker protects the data, so both are always tried.
func (l *Ledger) NoteOverwritten(at wal.LSN) error {
	return errors.Join(l.create(overwrittenMarker, at.String()), l.Data.Write(HeldMarker, heldOverwritten))
}

// NoteOpened records [Opened] with the last known position as a standby.
func (l *Ledger) NoteOpened(at wal.LSN) error { return l.create(openedMarker, at.String()) }

// NoteShortWAL records that a crashed primary lacks WAL that it had flushed.
func (l *Ledger) NoteShortWAL() error { return l.Data.Write(lostMarker, lostShort) }

// NoteWALGap records that the WAL of a crashed primary continues after damage.
func (l *Ledger) NoteWALGap() error { return l.create(lostMarker, lostGap) }

// NoteOwnEnd records the end of the local WAL before a standby starts with access to the archive. An earlier position
// stands, because the server keeps the restored segments with its own.
func (l *Ledger) NoteOwnEnd(end wal.LSN) error { return l.create(ownEndMarker, end.String()) }

// Event is something that ends doubts.
type Event uint8

// The events.
const (
	Streamed  Event = iota // the server receives WAL from an upstream, or writes its own
	Permitted              // a rewind or a copy was allowed
	Contained              // the upstream has all of the member's WAL
	Serving                // the manager runs the server as its primary
	Promoted               // the member's WAL defines the cluster's history
	Replaced               // the data was rewound, copied or upgraded
)

// Clear removes the markers whose doubts an event has ended.
func (l *Ledger) Clear(event Event) (err error) {
	var names []string
	switch event {
	case Streamed:
		names = []string{ownEndMarker}
	case Permitted:
		names = []string{HeldMarker}
	case Contained:
		names = []string{openedMarker, HeldMarker}
		if l.Marks().Doubts.Has(Opened) {
			err = l.ForgetLastRecord() // it would show the start by hand again
		}
	case Serving:
		names, err = []string{openedMarker}, l.ForgetLastRecord()
	case Promoted:
		names = []string{lostMarker, openedMarker, HeldMarker}
		_ = l.ForgetLastRecord() // an outdated note can at worst hold a later rejoin, and must not fail a promotion
	case Replaced:
		names, err = []string{lostMarker, openedMarker, ownEndMarker, overwrittenMarker, HeldMarker}, l.ForgetLastRecord()
		if _, unreadable := l.HeldWAL(); unreadable != nil {
			err = errors.Join(err, l.ForgetHeldWAL())
		}
		if _, unreadable := l.Confirmed(); unreadable != nil {
			err = errors.Join(err, l.Run.Remove(confirmedNote))
		}
	}
	for _, name := range names {
		err = errors.Join(err, l.Data.Remove(name))
	}
	return err
}

// Bar keeps the server from restoring segments, at least until it has replayed the record at a position.
func (l *Ledger) Bar(segments []string, until wal.LSN) error {
	return l.Data.Write(BarredFile, strings.Join(segments, " ")+"\n"+until.String())
}

// BarAll keeps the server from restoring any segment.
func (l *Ledger) BarAll() error { return l.Data.Write(BarredFile, BarredAll+"\n") }

// Barred reports whether a bar is in place. The position is 0 if the bar lasts until the next start, as an unreadable one does.
func (l *Ledger) Barred() (until wal.LSN, barred bool) {
	barred, _ = load(l.Data, BarredFile, func(text string) bool {
		return position(&until)(text[strings.LastIndex(text, "\n")+1:])
	})
	return until, barred
}

// LiftBar lets the server restore every segment.
func (l *Ledger) LiftBar() error { return l.Data.Remove(BarredFile) }

// Replacing reports whether the member's own marker shows that an act with a permit has begun to replace the data.
func (l *Ledger) Replacing() (bool, error) {
	_, found, err := l.Run.Read(IncompleteMarker)
	if err != nil {
		return false, fmt.Errorf("cannot tell whether a rewind or copy was interrupted: %w", err)
	}
	return found, nil
}
