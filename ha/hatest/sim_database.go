// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// record is one WAL entry. Two logs that share a record also share all earlier ones.
type record struct {
	end      ha.LSN // position after the record
	row      int32  // number of the client's row; 0 for the server's own records
	timeline uint32
}

// database models one data directory and its server. It has no clock; the caller determines when
// things happen. It behaves like PostgreSQL: WAL is sent only after it is flushed; a stopped
// server's position is exact only after a clean shutdown; a server that has diverged from its
// upstream does not stream; and an interrupted rejoin leaves no database.
type database struct {
	name     ha.MemberID
	data     ha.DataState
	systemID string
	unserved bool // created by Init, and never writable since

	log     []record
	flushed int // number of records that would survive a crash
	control int // number of records up to the position in the control file
	base    ha.LSN

	running bool
	hung    bool // running but unresponsive; it acknowledges nothing
	// unfit is the reason why a promotion would crash the server. If the cause is its settings, the
	// engine restarts it with the values that its WAL requires.
	unfit    string
	role     ha.Role
	clean    bool
	upstream ha.Upstream
	sync     ha.SyncSet
	shown    *ha.SyncSet // if set, the server reports this synchronous set instead of the active one; see showSync
	term     ha.Term     // the term in which the server became writable
	// alias is the name under which a standby connects to its upstream, or "" if it uses its member
	// name. The alien field is true if another program has configured the standby's upstream.
	alias  ha.MemberID
	alien  bool
	served int // identifies the current run of the server; increases with each start
	// untaken is true if another tool has configured the server for a standby cluster.
	untaken bool
	damage  damage

	waiting []commit

	dataFiles
}

// commit is a write that has not yet been acknowledged to the client.
type commit struct {
	row   int32
	index int // records that must be flushed before the commit completes
}

// writable reports whether a client could be told that a write is committed.
func (db *database) writable() bool { return db.running && !db.hung && db.role == ha.RolePrimary }

func (db *database) lsn(records int) ha.LSN {
	if records == 0 {
		return db.base
	}
	return db.log[records-1].end
}

// end returns the end of the WAL that survives a crash.
func (db *database) end() ha.LSN { return db.lsn(db.flushed) }

func (db *database) timelineAt(records int) uint32 {
	if records == 0 {
		return 1
	}
	return db.log[records-1].timeline
}

// create creates a new database in an empty directory.
func (db *database) create(systemID string, base ha.LSN) {
	*db = database{
		name: db.name, served: db.served, data: ha.DataPresent, systemID: systemID, base: base, role: ha.RolePrimary, clean: true, unserved: true,
	}
}

// copyOf replaces the data with a copy of another database, and leaves the server as a stopped
// standby.
func (db *database) copyOf(src *database) {
	*db = database{
		name: db.name, served: db.served, data: ha.DataPresent, systemID: src.systemID, base: src.base, role: ha.RoleStandby,
		log: slices.Clip(src.log[:src.flushed]), flushed: src.flushed, control: min(src.control, src.flushed), clean: false,
		dataFiles: dataFiles{recycled: src.recycled, corrupt: src.corrupt},
	}
}

// write appends a record. It is not flushed yet.
func (db *database) write(row int32, size ha.Bytes, timeline uint32) int {
	db.log = append(db.log, record{end: db.lsn(len(db.log)) + ha.LSN(size), row: row, timeline: timeline})
	return len(db.log)
}

const ownRecord = 0x78 // bytes of a checkpoint or end-of-recovery record

// start starts the server on the existing data.
func (db *database) start(spec ha.StartSpec) error {
	switch {
	case db.data != ha.DataPresent:
		return errNoData
	case db.running && (db.role == ha.RolePrimary) == (spec.Mode == ha.StartPrimary):
		return nil
	case db.running:
		return ha.ErrWrongMode
	case db.untaken && (spec.Mode != ha.StartStandby || !spec.Upstream.TakeOver):
		return errUntaken
	}
	db.running = true
	db.hung = false
	db.untaken = false
	db.unserved = db.unserved && spec.Mode == ha.StartStandby && spec.Upstream.Member == ""
	db.served++
	db.clean = false
	db.waiting, db.shown = nil, nil
	if spec.Mode == ha.StartStandby {
		db.role = ha.RoleStandby
		db.upstream = spec.Upstream
		db.sync = ha.SyncSet{}
		return nil
	}
	db.role = ha.RolePrimary
	db.sync = spec.Sync
	db.term = spec.Term
	db.flushed = db.write(0, ownRecord, db.timelineAt(db.flushed)) // recovery's checkpoint
	db.control = db.flushed
	return nil
}

// crash kills the server.
func (db *database) crash() {
	db.running = false
	db.hung = false
	db.clean = false
	db.log = slices.Clip(db.log[:db.flushed])
	db.waiting = nil
}

// stop shuts the server down cleanly: it flushes the WAL and writes a checkpoint.
func (db *database) stop() {
	if !db.running {
		return
	}
	if db.role == ha.RolePrimary {
		db.write(0, ownRecord, db.timelineAt(len(db.log)))
	}
	db.flushed = len(db.log)
	db.control = db.flushed
	db.running = false
	db.hung = false
	db.clean = true
	db.waiting = nil
}

// promote makes a running standby the primary on a new timeline.
func (db *database) promote(spec ha.PromoteSpec, timeline uint32) error {
	switch {
	case !db.running || db.hung:
		return errNotRunning
	case db.role == ha.RolePrimary:
		return nil
	case db.untaken:
		return errUntaken
	case db.unfit != "":
		db.crash()
		return fmt.Errorf("hatest: the server has exited: %s", db.unfit)
	}
	db.role = ha.RolePrimary
	db.sync = spec.Sync
	db.term = spec.Term
	db.unserved = false
	db.flushed = db.write(0, ownRecord, timeline)
	db.control = db.flushed
	return nil
}

// beginsOf reports whether this WAL is a prefix of another server's flushed WAL. Only then can this
// server follow the other.
func (db *database) beginsOf(up *database) bool {
	n := db.flushed
	return n == 0 || (n <= up.flushed && up.log[n-1] == db.log[n-1])
}

// receive takes WAL from the upstream and flushes it. A standby has no unflushed WAL.
func (db *database) receive(log []record) {
	db.log = append(db.log, log...)
	db.flushed = len(db.log)
}

// observe returns what an engine can observe.
func (db *database) observe() ha.Observation {
	o := ha.Observation{Data: db.data, Running: db.running}
	if db.data != ha.DataPresent {
		return o
	}
	o.SystemID, o.Unserved = db.systemID, db.unserved
	o.Upstream = db.upstream.Member
	o.Address = db.upstream.Address
	o.Alias = db.alias
	if db.alien {
		o.Upstream = ""
	}
	switch {
	case db.hung:
		o.Role = db.role // the role can be read from the data directory
		o.Timeline, o.LSN = db.timelineAt(db.control), db.lsn(db.control)
		o.Problem = "no answer"
	case db.running:
		o.Answers = true
		o.Role = db.role
		o.Writable = db.role == ha.RolePrimary
		o.Timeline, o.LSN = db.timelineAt(db.flushed), db.end()
		o.Applied = db.lsn(db.replayed())
		if !o.Writable {
			o.Unfit = db.unfit
		}
		o.Untaken = db.untaken
		if o.Untaken {
			o.Unfit = errUntaken.Error()
		}
		if o.Writable {
			o.Sync = db.sync
			if db.shown != nil {
				o.Sync = *db.shown
			}
			o.Upstream = ""
			o.Address = ""
			o.Alias = ""
		}
	default:
		o.Role, o.Clean = db.role, db.clean
		o.Timeline, o.LSN = db.timelineAt(db.control), db.lsn(db.control)
		o.Applied = o.LSN
	}
	return o
}
