// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody_test

import (
	"encoding/json"
	"maps"
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The fixture has files that the engine of commit 766f73be wrote during its tests on PostgreSQL 15. The ledger must
// read them, and write the same bytes, because managers of both versions can run on the same data.
func TestFilesOfARelease(t *testing.T) {
	var released map[string]struct{ Data, Run custody.Memory }
	text, err := os.ReadFile("testdata/766f73be.json")
	testkit.Must(t, err, json.Unmarshal(text, &released))
	confirmed := custody.Confirmed{SystemID: "7725604884755755326", Timeline: 3, LSN: 0xA07F90, Wall: 1798757590219614452}
	heldWAL := custody.HeldWAL{Timeline: 1, End: 0xB00000, Fork: 0x87F3D8}
	record := custody.LastRecord{Data: "7725604884755755326 10607732 1798757557719012183", Mark: walfile.Mark{Timeline: 2, Start: 0x881C20, Checksum: 1961538379}}
	segments := []string{"00000001000000000000000A", "000000010000000000000009", "000000010000000000000008"}
	for name, c := range map[string]struct {
		want  contents
		write func(*custody.Ledger)
	}{
		"held": {contents{custody.Marks{Doubts: custody.Held | custody.WALGap, OwnEnd: 0xA000A0}, confirmed, heldWAL, record, 0xA00028, 1798757647, true, true}, func(l *custody.Ledger) {
			testkit.Must(t, l.Hold(0), l.NoteWALGap(), l.NoteOwnEnd(0xA000A0), l.Bar(segments, 0xA00028), l.NoteLaunch(1798757649, 1798757647))
			testkit.Must(t, l.NoteConfirmed(confirmed), l.NoteHeldWAL(heldWAL), l.AdvanceLastRecord(func() custody.LastRecord { return record }), l.SetUnflushed(true))
		}},
		"forked": {contents{marks: custody.Marks{Doubts: custody.Held | custody.Forked | custody.Opened | lostWAL, Fork: 0x9000A0, Opened: 0x87D370}, barred: true}, func(l *custody.Ledger) {
			testkit.Must(t, l.Hold(0x9000A0), l.NoteShortWAL(), l.NoteOpened(0x87D370), l.BarAll(), l.NoteLaunch(1798757559, 0))
		}},
		"overwritten": {contents{marks: custody.Marks{Doubts: custody.Held | custody.Overwritten, Overwritten: 0x886548}}, func(l *custody.Ledger) {
			testkit.Must(t, l.NoteOverwritten(0x886548), l.BarAll(), l.LiftBar(), l.SetUnflushed(true), l.SetUnflushed(false))
		}},
	} {
		old, data, run := released[name], custody.Memory{}, custody.Memory{}
		if got := contentsOf(t, &custody.Ledger{Data: old.Data, Run: old.Run}); got != c.want {
			t.Errorf("%s: read %+v, want %+v", name, got, c.want)
		}
		if c.write(&custody.Ledger{Data: data, Run: run}); !maps.Equal(data, old.Data) || !maps.Equal(run, old.Run) {
			t.Errorf("%s: wrote %q and %q, want %q", name, data, run, old)
		}
	}
}

// contents is everything that a ledger reads.
type contents struct {
	marks             custody.Marks
	confirmed         custody.Confirmed
	held              custody.HeldWAL
	record            custody.LastRecord
	until             wal.LSN
	outside           int64
	barred, unflushed bool
}

func contentsOf(t *testing.T, l *custody.Ledger) contents {
	confirmed, confirmedErr := l.Confirmed()
	heldWAL, heldErr := l.HeldWAL()
	record, recordErr := l.LastRecord()
	testkit.Must(t, confirmedErr, heldErr, recordErr)
	until, barred := l.Barred()
	return contents{l.Marks(), confirmed, heldWAL, record, until, l.LastOutsideStart(0), barred, l.Unflushed()}
}
