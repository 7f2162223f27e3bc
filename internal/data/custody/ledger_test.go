// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// inMemory returns a ledger that keeps the files of both directories in one map.
func inMemory(files custody.Memory) *custody.Ledger { return &custody.Ledger{Data: files, Run: files} }

func lastRecord() custody.LastRecord {
	return custody.LastRecord{Data: "d", Mark: walfile.Mark{Timeline: 1, Start: 8}}
}

func TestEventsEndTheirDoubts(t *testing.T) {
	const hold = custody.Held | custody.Forked
	const before = hold | lostWAL | custody.Opened | custody.Overwritten
	for event, want := range map[custody.Event]struct {
		ended          custody.Doubt
		ownEnd, record bool // whether they remain
	}{
		custody.Streamed:  {0, false, true},
		custody.Permitted: {hold, true, true},
		custody.Contained: {hold | custody.Opened, true, false},
		custody.Serving:   {custody.Opened, true, false},
		custody.Promoted:  {before &^ custody.Overwritten, true, false},
		custody.Replaced:  {before, false, false},
	} {
		l := inMemory(custody.Memory{})
		testkit.Must(t, l.NoteOverwritten(1), l.Data.Write(custody.HeldMarker, "fork 0/2"), l.NoteOpened(3), l.NoteOwnEnd(4), l.NoteShortWAL())
		testkit.Must(t, l.AdvanceLastRecord(lastRecord), l.NoteConfirmed(custody.Confirmed{LSN: 5}), l.Clear(event))
		record, err := l.LastRecord()
		if m := l.Marks(); m.Doubts != before&^want.ended || (m.OwnEnd != 0) != want.ownEnd || (record.Start != 0) != want.record {
			t.Errorf("event %d leaves the doubts %b, the own end %v and the record %v (%v), want %+v", event, m.Doubts, m.OwnEnd, record, err, want)
		}
		if c, err := l.Confirmed(); c.LSN != 5 {
			t.Errorf("event %d has removed the confirmed position: %v", event, err)
		}
	}
}

func TestFirstEvidenceStands(t *testing.T) {
	files := custody.Memory{}
	l := inMemory(files)
	testkit.Must(t, l.AdvanceLastRecord(lastRecord), l.Clear(custody.Contained), l.NoteOverwritten(1), l.NoteOpened(2), l.NoteOwnEnd(3), l.NoteShortWAL())
	before := maps.Clone(files)
	testkit.Must(t, l.NoteOverwritten(9), l.NoteOpened(9), l.NoteOwnEnd(9), l.NoteWALGap(), l.Hold(0), l.AdvanceLastRecord(func() custody.LastRecord { return custody.LastRecord{} }))
	if !maps.Equal(files, before) || files["last-record.json"] == "" {
		t.Errorf("the files are %v, want %v with the last record", files, before)
	}
}

func TestUnreadableMarkerIsADoubt(t *testing.T) {
	write := func(path, text string) error { return os.WriteFile(path, []byte(text), 0o600) }
	for _, name := range []string{"rejoin-held", "lost-wal", "opened", "wal-overwritten"} {
		for kind, damage := range map[string]func(string) error{
			"zeros":         func(path string) error { return write(path, "\x00\x00") },
			"truncated":     func(path string) error { return write(path, "fork 0/") },
			"a directory":   func(path string) error { return os.Mkdir(path, 0o700) },
			"a broken link": func(path string) error { return os.Symlink("missing", path) },
		} {
			dir := custody.Disk{Path: t.TempDir(), Replace: write}
			l := custody.Ledger{Data: dir, Run: dir}
			testkit.Must(t, damage(filepath.Join(dir.Path, "pgsql_tmp."+name)), l.Hold(0))
			if m := l.Marks(); !m.Doubts.Has(custody.UnreadableMarker) || !m.Doubts.Has(custody.Held) || !strings.Contains(fmt.Sprint(m.Unreadable), name) {
				t.Errorf("%s is %s: Marks = %+v, want a hold, and a doubt that names the file", name, kind, m)
			}
			if testkit.Must(t, l.Clear(custody.Replaced)); l.Marks() != (custody.Marks{}) {
				t.Errorf("%s was %s: after a copy, Marks = %+v, want none", name, kind, l.Marks())
			}
		}
	}
}

func TestOtherUnreadableFilesCountAsTheWorstCase(t *testing.T) {
	l := inMemory(custody.Memory{"pgsql_tmp.own-wal-end": "?", custody.BarredFile: "?", custody.StartsFile: "?"})
	if until, barred := l.Barred(); until != 0 || !barred {
		t.Errorf("Barred = %v, %t, want a bar without an end", until, barred)
	}
	if end, outside := l.Marks().OwnEnd, l.LastOutsideStart(7); end != 1 || outside != 7 {
		t.Errorf("the own WAL ends at %v, and the last outside start was at %d; want 0/1 and 7", end, outside)
	}
}

func TestLastOutsideStart(t *testing.T) {
	l := inMemory(custody.Memory{})
	if got := l.LastOutsideStart(5); got != 0 {
		t.Errorf("before the engine's first start: %d, want 0", got)
	}
	testkit.Must(t, l.NoteLaunch(10, 0), l.NoteLaunch(20, 15))
	for started, want := range map[int64]int64{0: 15, 20: 15, 30: 30} {
		if got := l.LastOutsideStart(started); got != want {
			t.Errorf("LastOutsideStart(%d) = %d, want %d", started, got, want)
		}
	}
}

func FuzzMarkerIsNeverIgnored(f *testing.F) {
	for _, text := range []string{"", "gap", "short\r\n", "fork 0/1", "0/0", "\ufeff0/1", "overwritten"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"rejoin-held", "lost-wal", "opened", "wal-overwritten"} {
			if inMemory(custody.Memory{"pgsql_tmp." + name: text}).Marks().Allow(custody.Stream) {
				t.Errorf("the server may stream although %s exists with %q", name, text)
			}
		}
	})
}

func TestCopyRemovesUnreadableNotes(t *testing.T) {
	files := custody.Memory{"confirmed.json": "?", "held-wal.json": "?", "last-record.json": "?"}
	if testkit.Must(t, inMemory(files).Clear(custody.Replaced)); len(files) != 0 {
		t.Errorf("%v remain, and would hold the next rejoin", files)
	}
}
