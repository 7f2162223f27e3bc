// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/gausskit/gausskit/ha/wal"
)

// PostgreSQL logs ALTER DATABASE SET TABLESPACE, and CREATE DATABASE with the strategy FILE_COPY, as the names
// of two directories. The replay replaces one with a copy of the other (dbase_redo in dbcommands.c), so its
// result is wrong if the source is already in a later state. openGauss does the same, but creates a database only from
// template0, which does not change.

// FirstFileCopy returns the end of the first such record after a position, or 0. It returns an error only if
// ctx is done.
func (l *Log) FirstFileCopy(ctx context.Context, from wal.LSN) (end wal.LSN, err error) {
	if len(l.Segments) > 0 {
		from = max(from, l.Segments[0].Start)
	}
	err = l.each(ctx, from, func(rec record, _ wal.LSN) {
		if rec.copiedFrom != 0 && end == 0 {
			end = rec.end
		}
	})
	return end, err
}

// CopyScan finds the databases that a backup cannot restore because of a file copy. It reads the WAL in parts.
type CopyScan struct {
	// End is the position after which the next Read begins; at first, the start of the backup.
	End wal.LSN

	copies  map[uint32]*copiedDatabase
	origins map[uint32]*origin // those that have not changed since they were copied
}

// copiedDatabase is a database whose files the replay replaces.
type copiedDatabase struct {
	origin  *origin
	moving  bool // the next drop only removes the old tablespace's directory
	dropped wal.LSN
}

// origin is the state in which a copy needs the backup's files of its source.
type origin struct{ changed wal.LSN }

// Read continues the scan up to the end of a log, or its first gap. It returns an error only if ctx is done.
func (s *CopyScan) Read(ctx context.Context, l *Log) error {
	if s.copies == nil {
		s.copies, s.origins = map[uint32]*copiedDatabase{}, map[uint32]*origin{}
	}
	return l.each(ctx, s.End, func(rec record, gap wal.LSN) {
		if gap == 0 {
			s.add(rec)
		}
	})
}

func (s *CopyScan) add(rec record) {
	s.End = rec.end
	if rec.copiedFrom != 0 {
		s.copies[rec.database] = &copiedDatabase{origin: s.originOf(rec.copiedFrom), moving: rec.database == rec.copiedFrom}
	} else if c := s.copies[rec.database]; c != nil && rec.dropsDatabase {
		if !c.moving {
			c.dropped = rec.end
		}
		c.moving = false
	}
	if o := s.origins[rec.database]; o != nil {
		o.changed = rec.end
		delete(s.origins, rec.database)
	}
}

// originOf returns the origin of a new copy. A source that the replay has itself created is as good as its own origin.
func (s *CopyScan) originOf(source uint32) *origin {
	if c := s.copies[source]; c != nil && c.dropped == 0 {
		return c.origin
	}
	if s.origins[source] == nil {
		s.origins[source] = &origin{}
	}
	return s.origins[source]
}

// Unsafe returns the OIDs of the databases that were copied from files which changed before the given end of the backup.
func (s *CopyScan) Unsafe(end wal.LSN) (databases []uint32) {
	inside := func(at wal.LSN) bool { return at != 0 && at <= end }
	for oid, c := range s.copies {
		if inside(c.origin.changed) && !inside(c.dropped) {
			databases = append(databases, oid)
		}
	}
	slices.Sort(databases)
	return databases
}

// describeMove completes an openGauss record that moves or drops a database (dbcommands.h).
func describeMove(rec *record, info byte, data []byte) {
	const infoCreate, infoDrop = 0x00, 0x10
	switch {
	case info == infoDrop && len(data) >= 4:
		rec.database, rec.dropsDatabase = binary.NativeEndian.Uint32(data), true
	case info == infoCreate && len(data) >= 12 && slices.Equal(data[:4], data[8:12]):
		rec.database = binary.NativeEndian.Uint32(data)
		rec.copiedFrom = rec.database
	}
}

// magic15 is the magic number of the pages of PostgreSQL 15, which changed several records.
const magic15 = 0xD110

// dropsDatabase recognizes XLOG_DBASE_DROP.
func dropsDatabase(manager, info byte, magic uint16) bool {
	if magic < magic15 {
		return manager == managerDatabase && info == 0x10
	}
	return manager == managerDatabase && info == 0x20
}

// databasesOf returns the database whose files a PostgreSQL record changes, and the database from which it
// copies them. Either can be 0. Hint bits are no change. magic is that of the record's page.
func databasesOf(manager, info byte, body []byte, magic uint16) (changed, copiedFrom uint32) {
	const infoFileCopy, infoHint, lastBlockID = 0x00, 0xA0, 32
	oid := func(data []byte, at int) uint32 {
		if len(data) < at+4 {
			return 0
		}
		return binary.NativeEndian.Uint32(data[at:])
	}
	switch {
	case manager == managerDatabase && info == infoFileCopy: // xl_dbase_create_file_copy_rec
		data := PostgreSQL.mainData(body)
		return oid(data, 0), oid(data, 8)
	case manager == managerDatabase:
		return oid(PostgreSQL.mainData(body), 0), 0
	case manager == managerXLog && info == infoHint, len(body) == 0, body[0] > lastBlockID:
		return 0, 0
	}
	return oid(body, locatorAt(body, magic)+4), 0
}

// locatorAt returns the offset of the tablespace, database and file of a record's first block (xlogrecord.h).
func locatorAt(body []byte, magic uint16) int {
	const blockHeader, imageHeader, holeLength = 4, 5, 2
	const hasImage, hasHole = 0x10, 0x01
	if len(body) < blockHeader+imageHeader || body[1]&hasImage == 0 {
		return blockHeader
	}
	compressed := byte(0x1C)
	if magic < magic15 {
		compressed = 0x02
	}
	if flags := body[blockHeader+imageHeader-1]; flags&hasHole != 0 && flags&compressed != 0 {
		return blockHeader + imageHeader + holeLength
	}
	return blockHeader + imageHeader
}
