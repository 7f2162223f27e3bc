// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// This file simulates what happens to data outside the managers: snapshots, starts by hand, the removal and
// archiving of WAL, lost writes and damage.

// withGate restricts a command to clusters that simulate the gate.
func withGate(v verbOf) verbOf {
	do := v.do
	v.do = func(c *Cluster, args []string) error {
		if !c.opt.Gate {
			return errors.New(`needs the option "gate"`)
		}
		return do(c, args)
	}
	return v
}

// withStreaming is like withGate, and also excludes clusters whose database elects its primary.
func withStreaming(v verbOf) verbOf {
	do := v.do
	v.do = func(c *Cluster, args []string) error {
		if c.opt.Group || c.opt.Storage {
			return errors.New("needs a cluster without DCF or shared storage")
		}
		return do(c, args)
	}
	return withGate(v)
}

// snapshot is the content of a host's disks.
type snapshot struct {
	db     database
	group  group
	runDir custody.Memory
	note   ha.Note
	saved  *ha.Cluster
}

// hasOwnData reports whether the member has a complete copy of its own database.
func (m *member) hasOwnData() bool {
	return m.db.data == ha.DataPresent && !m.copying && m.aside == nil
}

func (c *Cluster) takeSnapshot(name ha.MemberID) {
	m := c.member(name)
	if !m.hasOwnData() {
		return
	}
	m.tell("a snapshot is taken")
	m.snapshot = &snapshot{db: *m.db, group: m.group, runDir: maps.Clone(m.runDir), note: m.note, saved: m.saved}
	db := &m.snapshot.db
	db.log = slices.Clip(db.log)
	if db.running {
		db.crash()
	}
}

// doRestore reverts a member's data directory, or its whole host, to the last snapshot.
func doRestore(c *Cluster, args []string) error {
	m, what := c.member(ha.MemberID(args[0])), args[1]
	if what != "data" && what != "host" {
		return errors.New("want data or host")
	}
	s := m.snapshot
	if s == nil || !m.hasOwnData() {
		return nil
	}
	if what == "host" {
		c.Crash(m.name)
		clear(m.runDir)
		maps.Copy(m.runDir, s.runDir)
		m.note, m.saved = s.note, s.saved
	}
	m.barrier++
	m.killServer()
	c.judge.rolledBack(m, m.db.sharedRecords(&s.db))
	served := m.db.served + 1
	*m.db, m.group = s.db, s.group
	m.db.served, m.synced = served, m.db.flushed
	m.tell("its %s is restored from the snapshot", what)
	return nil
}

// emptyData kills a member's server and deletes its data, unless no other possible primary has any. On shared storage
// that is only the instance's directory, which an operator creates again when the faults end.
func (c *Cluster) emptyData(name ha.MemberID) {
	m := c.member(name)
	hasCopy := func(other *member) bool {
		mayLead := !c.opt.Group || (other.electable() && m.roleOf(other) == ha.GroupFollower) // a node may not know that it has left
		return other != m && mayLead && other.hasOwnData() && other.db.systemID == m.db.systemID
	}
	if !m.hasOwnData() || !slices.ContainsFunc(c.members, hasCopy) {
		return
	}
	m.barrier++
	m.killServer()
	switch own := *m.db; {
	case c.opt.Storage:
		m.aside = &own
	case c.opt.Group:
		c.judge.emptied(m)
	default:
		c.judge.rolledBack(m, 0)
	}
	*m.db = database{name: m.db.name, served: m.db.served + 1, data: ha.DataNone}
	m.group, m.synced = group{}, 0
	m.tell("its data directory is emptied")
}

// doStartByHand ends a member's manager, runs its server as a primary without a promotion, commits rows in a local
// session, and stops the server cleanly.
func doStartByHand(c *Cluster, args []string) error {
	m := c.member(ha.MemberID(args[0]))
	rows, err := strconv.ParseUint(args[1], 10, 16)
	if err != nil {
		return fmt.Errorf("invalid number of rows: %w", err)
	}
	db := m.db
	if !m.hasOwnData() || db.untaken {
		return nil
	}
	c.KillNode(m.name)
	m.barrier++
	m.killServer()
	db.opened, db.ranByHand = db.opened || db.role == ha.RoleStandby, true
	db.started = max(c.clockIn(0).Unix(), db.started+1)
	if err := db.start(ha.StartSpec{Mode: ha.StartPrimary, Term: db.term}); err != nil {
		return err
	}
	for range rows {
		db.write(c.writer.newRow(m), c.opt.RowSize, db.timelineAt(db.flushed))
	}
	db.stop()
	m.tell("server is started by hand, commits %d rows and stops", rows)
	c.judge.startedByHand(m)
	return nil
}

// recycleWAL writes a checkpoint, and removes the WAL that no connected standby needs.
func (c *Cluster) recycleWAL(name ha.MemberID) {
	m := c.member(name)
	db := m.db
	if !db.running || db.hung {
		return
	}
	db.control = db.replayed()
	needed := db.control
	if c.opt.Group {
		needed = m.committed().flushed
	}
	for _, s := range c.members {
		if s.stream.up == m {
			needed = min(needed, s.db.flushed)
		}
	}
	db.recycled = max(db.recycled, needed)
	m.tell("WAL before %s is recycled", db.lsn(db.recycled))
}

// segmentRecords is the number of records in a WAL segment. Only complete segments are archived.
const segmentRecords = 8

// archive has the archived WAL of each timeline, together with that of its ancestors.
type archive map[uint32]*database

func (c *Cluster) setArchive(on bool) {
	if !on {
		c.archive = nil
	} else if c.archive == nil {
		c.archive = archive{}
	}
}

// add archives a primary's complete segments, unless the archive has other WAL under their names.
func (a archive) add(db *database) {
	if a == nil {
		return
	}
	n := db.flushed - db.flushed%segmentRecords
	if old := a[db.timelineAt(n)]; old == nil || (old.flushed < n && old.beginsOf(db)) {
		a[db.timelineAt(n)] = &database{log: db.log[:n:n], flushed: n}
	}
}

// replayArchive lets a starting standby continue its WAL, on the given timeline or else on its own.
func (m *member) replayArchive(timeline uint32) {
	db := m.db
	for _, archived := range []*database{m.c.archive[timeline], m.c.archive[db.timelineAt(db.flushed)]} {
		if archived != nil && archived.flushed > db.flushed && db.beginsOf(archived) {
			db.receive(archived.log[db.flushed:])
			m.tell("replays the archive")
			return
		}
	}
}

func (c *Cluster) setFsync(name ha.MemberID, on bool) {
	if m := c.member(name); m.noFsync == on {
		m.tell("fsync: %v", on)
		m.noFsync, m.synced = !on, m.db.flushed
	}
}

// losePower discards a random part of the WAL that the server has written since fsync was turned off. Its timeline's
// first record and its last checkpoint survive, because the server could not start without them.
func (m *member) losePower() {
	db := m.db
	if !m.noFsync || !m.hasOwnData() {
		return
	}
	onDisk := max(m.synced, db.control, db.recordsUpTo(db.timelineStart(db.timelineAt(db.flushed)))+1)
	if onDisk < db.flushed {
		m.truncate(onDisk + int(m.c.draw(m.i, drawMisc)%uint64(db.flushed-onDisk)))
		db.torn = m.c.chance(m.i, drawMisc, 2)
		m.tell("WAL after %s was not on disk", db.end())
	}
	m.synced = db.flushed
}

// truncate leaves a stopped server with the given number of records.
func (m *member) truncate(records int) {
	db := m.db
	m.c.judge.rolledBack(m, records)
	db.log, db.flushed = slices.Clip(db.log[:records]), records
	db.control, db.recycled = min(db.control, records), min(db.recycled, records)
}

// corruptData damages or repairs a member's tables. A check finds the damage when the data is to be copied.
func (c *Cluster) corruptData(name ha.MemberID, on bool) {
	if m := c.member(name); m.db.corrupt != on {
		m.tell("tables are damaged: %v", on)
		m.db.corrupt, m.db.foundCorrupt = on, false
		c.judge.data.unusual = true
	}
}
