// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"maps"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
)

// This file collects the evidence for starts, streams, promotions and observations as the PostgreSQL engine
// does, and passes it to the real gate; see Options.Gate. Simulated files cannot fail, so errors of writes are ignored.

// keeper is the state of a member's engine that concerns the gate.
type keeper struct {
	gate   *gate.Gate // nil if the gate is not simulated
	runDir custody.Memory

	notedAt    int64  // when the notes in the run directory were last written
	wrote      record // the last position at which this manager saw its server writable
	streamedAt int64  // when the last stream ended
	waits      bool   // the standby does not connect before its WAL has been compared
}

// dataFiles is the content of a data directory other than its WAL.
type dataFiles struct {
	markers custody.Memory // never changed in place, so a copy of the database is a snapshot
	marks   custody.Marks  // what the gate reads from the markers

	recycled    int    // number of records that were removed from the start of the WAL
	started     int64  // time of the last start, in Unix seconds
	ranByHand   bool   // the server was ever started outside a manager
	opened      bool   // the server is configured as a standby, but last ran as a primary
	torn        bool   // records follow after the readable end of the WAL
	overwritten ha.LSN // where the WAL was overwritten; the log then stands for the tables

	corrupt, foundCorrupt bool
	checkedAt             int64 // when the check after a rewind or a copy ends
}

// dataDir gives the gate the markers of whichever data a member has.
type dataDir struct{ m *member }

func (d dataDir) Read(name string) (string, bool, error) { return d.m.db.markers.Read(name) }

func (d dataDir) Write(name, text string) error {
	d.change(func(files custody.Memory) { files[name] = text })
	return nil
}

func (d dataDir) Remove(name string) error {
	if _, found := d.m.db.markers[name]; found {
		d.change(func(files custody.Memory) { delete(files, name) })
	}
	return nil
}

func (d dataDir) change(edit func(custody.Memory)) {
	files := custody.Memory{}
	maps.Copy(files, d.m.db.markers)
	edit(files)
	d.m.db.markers = files
	d.m.db.marks = d.m.gate.Marks()
}

// openGate gives a new manager its gate. On shared storage, no action reaches it.
func (m *member) openGate() {
	if m.c.opt.Gate {
		m.gate = &gate.Gate{Member: m.name, Ledger: custody.Ledger{Data: dataDir{m}, Run: m.runDir, ServerCompares: m.c.opt.Group}}
		m.wrote = record{}
	}
}

// admitStart returns the error with which the engine refuses to start a stopped server.
func (m *member) admitStart(a *ha.Action) error {
	db := m.db
	if m.gate == nil || db.running || db.data != ha.DataPresent {
		return nil
	}
	if held := m.gate.CheckStart(db.overwritten); held != nil {
		return fmt.Errorf("%w: %v", ha.ErrNeedsRejoin, held)
	}
	required := a.LSN
	if required != 0 && m.wrote.timeline == db.timelineAt(db.control) {
		required = max(required, m.wrote.end)
	}
	if err := m.gate.CheckOwnWAL(gate.OwnWAL{Confirmed: required, End: db.end(), CrashedPrimary: db.role == ha.RolePrimary && !db.clean}); err != nil {
		return err
	}
	if a.Mode == ha.StartPrimary {
		m.c.judge.resumes(m)
		return nil
	}
	m.examineStopped()
	return m.admitStream(a.Upstream)
}

// examineStopped records what the files of a stopped server show until it starts as a standby.
func (m *member) examineStopped() {
	if at := m.openedAfter(); at != 0 {
		_ = m.gate.NoteOpened(at)
	}
	if m.db.torn && m.db.role == ha.RolePrimary {
		_ = m.gate.NoteWALGap()
	}
}

// openedAfter returns the last noted position of a standby that has since run as a primary on that timeline, or 0.
func (m *member) openedAfter() ha.LSN {
	if !m.db.opened {
		return 0
	}
	if last, _ := m.gate.LastRecord(); last.Timeline == m.db.timelineAt(m.db.flushed) {
		return last.Start
	}
	return 0
}

// launched is called when the engine has started the server. The argument is the latest timeline in the store.
func (m *member) launched(timeline uint32) {
	db := m.db
	if m.gate == nil {
		return
	}
	outside := m.gate.LastOutsideStart(db.started)
	db.started = m.c.clockIn(0).Unix()
	db.opened = false
	db.torn = false
	_ = m.gate.NoteLaunch(db.started, outside)
	if db.role == ha.RolePrimary {
		m.clearDoubts(custody.Promoted)
	} else if m.c.archive != nil && db.marks.Allow(custody.ReadArchive) {
		_ = m.gate.NoteOwnEnd(db.end())
		m.replayArchive(timeline)
	}
}

func (m *member) clearDoubts(event custody.Event) {
	if m.gate != nil {
		_ = m.gate.Clear(event)
	}
}

// admitPromotion returns an error if not even force may promote the server.
func (m *member) admitPromotion() error {
	if m.gate == nil {
		return nil
	}
	return m.gate.CheckPromotion()
}

// admitStream returns an error if only a rejoin may give the server this upstream.
func (m *member) admitStream(upstream ha.Upstream) (err error) {
	if m.gate == nil || upstream.Address == "" {
		return nil
	}
	records := custody.NotCompared
	if up := m.c.serverOf(upstream); up != nil && m.meets(up) && !up.refuses {
		records = m.db.compare(up.db).Records
	}
	m.waits, err = m.gate.CheckStream(records)
	return err
}

// comparisonDelay is how long a standby may reconnect by itself, without a comparison of its WAL.
const comparisonDelay = 2 * time.Second

// mayReceive is called when a standby tries to connect. If the upstream has other WAL on the same timeline, either
// the engine finds that first, or the standby's WAL is overwritten.
func (m *member) mayReceive(up *member) bool {
	db := m.db
	if m.gate == nil {
		return true
	}
	managed := m.alive && !m.frozen
	m.waits = m.waits || (managed && m.c.now-m.streamedAt >= int64(comparisonDelay))
	switch {
	case db.overwritten != 0, !db.marks.Allow(custody.Stream), !m.meets(up), up.refuses:
		return false
	case db.beginsOf(up.db):
		return db.flushed >= up.db.recycled
	}
	switch found := db.compare(up.db); {
	case found.Records != custody.Different:
	case !m.waits && db.timelineAt(db.flushed) == found.shared.Timeline:
		db.overwritten = found.Fork
		m.tell("WAL after %s is overwritten by that of %s", found.Fork, up.name)
	case managed:
		m.c.judge.held(m, m.gate.HoldFork(up.name, found.Fork))
	}
	return false
}

// observeData completes an observation with the gate's report, and keeps the notes in the run directory current.
func (m *member) observeData(o *ha.Observation) {
	db := m.db
	if m.gate == nil || o.Data != ha.DataPresent {
		return
	}
	o.TimelineStart, o.DataCheck = db.timelineStart(o.Timeline), m.dataCheck()
	if o.Writable {
		m.wrote = record{end: o.LSN, timeline: o.Timeline}
	}
	if db.marks.OwnEnd != 0 && (o.Writable || m.stream.connected) {
		m.clearDoubts(custody.Streamed)
	}
	if db.overwritten != db.marks.Overwritten {
		m.c.judge.held(m, m.gate.CheckStart(db.overwritten))
	}
	if o.Answers && m.c.now-m.notedAt >= int64(time.Second) {
		m.writeNotes(o)
	}
	marks := db.marks
	if at := m.openedAfter(); at != 0 && marks.Opened == 0 {
		marks.Doubts, marks.Opened = marks.Doubts|custody.Opened, at
	}
	m.gate.Report(marks, o)
}

func (m *member) writeNotes(o *ha.Observation) {
	switch confirmed := gate.ConfirmedIn(o); {
	case confirmed.LSN != 0:
		confirmed.Wall = m.skewedWall()
		_ = m.gate.NoteConfirmed(confirmed)
	case o.Role == ha.RoleStandby && !o.Recovering:
		_ = m.gate.AdvanceLastRecord(func() (last custody.LastRecord) {
			last.Timeline, last.Start = o.Timeline, o.LSN
			return last
		})
	default:
		return
	}
	m.notedAt = m.c.now
}

// dataCheck returns the result of ha.Config.CheckData.
func (m *member) dataCheck() ha.DataCheck {
	var check ha.DataCheck
	switch {
	case !m.c.checksData:
	case m.db.foundCorrupt:
		check = ha.DataCheck{State: ha.DataCheckFailed, Detail: "its data is damaged"}
	case m.c.now < m.db.checkedAt:
		check = ha.DataCheck{State: ha.DataCheckPending, Detail: "its data is being checked"}
	default:
		check.State = ha.DataCheckPassed
	}
	if m.db.role == ha.RoleStandby {
		check.Unfit = check.Detail
	}
	return check
}
