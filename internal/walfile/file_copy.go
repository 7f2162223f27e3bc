// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"encoding/binary"

	"github.com/gausskit/gausskit/ha/wal"
)

// PostgreSQL logs ALTER DATABASE SET TABLESPACE, and CREATE DATABASE with the strategy FILE_COPY, as the names
// of two directories. The replay replaces one with a copy of the other (dbase_redo in dbcommands.c), so its
// result is wrong if the source is already in a later state.

// FileCopy describes such a record.
type FileCopy struct {
	End              wal.LSN
	Database, Source uint32 // OIDs, which are equal for a move
	// Changed is the end of the first record that changes or removes the source, or 0.
	Changed wal.LSN
}

// FirstFileCopy returns the end of the first file copy after a position, or 0. It returns an error only if
// ctx is done.
func (l *Log) FirstFileCopy(ctx context.Context, from wal.LSN) (end wal.LSN, err error) {
	err = l.eachPresent(ctx, from, func(rec record) {
		if rec.copiedFrom != 0 && end == 0 {
			end = rec.end
		}
	})
	return end, err
}

// CopyScan finds the first file copy whose source changes afterwards, in WAL that it reads in parts.
type CopyScan struct {
	End    wal.LSN  // the position after which the next Read begins
	Unsafe FileCopy // zero until one is found

	bySource map[uint32]FileCopy
}

// Read continues the scan to the end of a log. It returns an error only if ctx is done.
func (s *CopyScan) Read(ctx context.Context, l *Log) error {
	if s.bySource == nil {
		s.bySource = map[uint32]FileCopy{}
	}
	return l.eachPresent(ctx, s.End, func(rec record) {
		s.End = rec.end
		if _, known := s.bySource[rec.copiedFrom]; rec.copiedFrom != 0 && !known {
			s.bySource[rec.copiedFrom] = FileCopy{End: rec.end, Database: rec.database, Source: rec.copiedFrom}
		}
		if copied, found := s.bySource[rec.database]; found && s.Unsafe.End == 0 {
			s.Unsafe, s.Unsafe.Changed = copied, rec.end
		}
	})
}

// eachPresent is like each, but accepts a position before the first segment.
func (l *Log) eachPresent(ctx context.Context, from wal.LSN, visit func(record)) error {
	if len(l.Segments) > 0 {
		from = max(from, l.Segments[0].Start)
	}
	return l.each(ctx, from, func(rec record, _ wal.LSN) { visit(rec) })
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
	const hasImage, hasHole, magic15 = 0x10, 0x01, 0xD110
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
