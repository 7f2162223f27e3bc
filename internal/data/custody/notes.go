// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"encoding/json"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Notes are files in the run directory, so they outlast a restore of the data directory. An absent note is read as
// the zero value.
const (
	confirmedNote  = "confirmed.json"
	heldNote       = "held-wal.json"
	lastRecordNote = "last-record.json"
	unflushedNote  = "unflushed"
)

func readJSON[T any](dir Dir, name string) (T, error) {
	var value, none T
	if _, err := load(dir, name, func(text string) bool { return json.Unmarshal([]byte(text), &value) == nil }); err != nil {
		return none, err
	}
	return value, nil
}

func writeJSON(dir Dir, name string, value any) error {
	text, _ := json.Marshal(value) // cannot fail for numbers and strings
	return dir.Write(name, string(text))
}

// Confirmed is the position that a primary's synchronous standbys have flushed. An election trusts them to have that
// WAL. If one has lost it while its position was not in the store, only the former primary can show it.
type Confirmed struct {
	SystemID string  `json:"systemId"`
	Timeline uint32  `json:"timeline"`
	LSN      wal.LSN `json:"lsn"`
	Wall     int64   `json:"wall,omitempty"` // when the position was noted, in Unix nanoseconds
}

// Confirmed returns the last position that was noted.
func (l *Ledger) Confirmed() (Confirmed, error) { return readJSON[Confirmed](l.Run, confirmedNote) }

// NoteConfirmed replaces that position.
func (l *Ledger) NoteConfirmed(c Confirmed) error { return writeJSON(l.Run, confirmedNote, c) }

// HeldWAL records since which term the manager has refused to discard WAL. It no longer applies once the WAL ends elsewhere.
type HeldWAL struct {
	Term     uint64  `json:"term"`
	Timeline uint32  `json:"timeline"`
	End      wal.LSN `json:"end"`
	Fork     wal.LSN `json:"fork,omitempty"`
}

// Precedes reports whether the fork that was found then is earlier than the given one, which is 0 if it is unknown.
func (h HeldWAL) Precedes(fork wal.LSN) bool { return h.Fork != 0 && (fork == 0 || h.Fork < fork) }

// HeldWAL returns the record of the last refusal.
func (l *Ledger) HeldWAL() (HeldWAL, error) { return readJSON[HeldWAL](l.Run, heldNote) }

// NoteHeldWAL replaces that record.
func (l *Ledger) NoteHeldWAL(h HeldWAL) error { return writeJSON(l.Run, heldNote, h) }

// ForgetHeldWAL removes that record.
func (l *Ledger) ForgetHeldWAL() error { return l.Run.Remove(heldNote) }

// LastRecord is the last WAL record that a standby was seen to have.
type LastRecord struct {
	Data string `json:"data"` // changes when the data directory is replaced
	walfile.Mark
}

// LastRecord returns the record that was noted last.
func (l *Ledger) LastRecord() (LastRecord, error) { return readJSON[LastRecord](l.Run, lastRecordNote) }

// AdvanceLastRecord notes the result of next, unless that is zero. No event clears the note while next runs.
func (l *Ledger) AdvanceLastRecord(next func() LastRecord) error {
	l.lastRecord.Lock()
	defer l.lastRecord.Unlock()
	if record := next(); record.Start != 0 {
		return writeJSON(l.Run, lastRecordNote, record)
	}
	return nil
}

// ForgetLastRecord removes the note.
func (l *Ledger) ForgetLastRecord() error {
	l.lastRecord.Lock()
	defer l.lastRecord.Unlock()
	return l.Run.Remove(lastRecordNote)
}

// Unflushed reports whether data that was written without fsync may not be on disk yet.
func (l *Ledger) Unflushed() bool {
	_, found, _ := l.Run.Read(unflushedNote) // it has no content
	return found
}

// SetUnflushed changes the result of Unflushed.
func (l *Ledger) SetUnflushed(unflushed bool) error {
	if unflushed {
		return l.Run.Write(unflushedNote, "")
	}
	return l.Run.Remove(unflushedNote)
}

// starts is the content of StartsFile, in Unix seconds.
type starts struct {
	Launched int64 `json:"launched"`          // the engine's last start of the server
	Outside  int64 `json:"outside,omitempty"` // the last start by another program before that
}

// LastOutsideStart returns when another program last started the server, or 0. The argument is the time of the last
// start by any program, or 0. That start counts as another program's if StartsFile is unreadable.
func (l *Ledger) LastOutsideStart(started int64) int64 {
	s, err := readJSON[*starts](l.Data, StartsFile)
	switch {
	case err == nil && s == nil:
		return 0
	case err != nil, started != 0 && started != s.Launched:
		return started
	}
	return s.Outside
}

// NoteLaunch records a start by the engine, and the result of LastOutsideStart from before it.
func (l *Ledger) NoteLaunch(started, outside int64) error {
	now := starts{Launched: started, Outside: outside}
	if old, _ := readJSON[*starts](l.Data, StartsFile); old != nil && *old == now { // an unreadable file is replaced
		return nil
	}
	return writeJSON(l.Data, StartsFile, now)
}
