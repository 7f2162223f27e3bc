// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Format is the layout of a record header (XLogRecord).
type Format uint8

// The formats.
const (
	PostgreSQL Format = iota // 24 bytes: length, xid, previous LSN, info, resource manager, checksum
	OpenGauss                // 32 bytes: length, term, xid, previous LSN, info, resource manager, bucket, checksum
)

const (
	maxHeader = 32
	maxRecord = 1 << 30
	alignment = 8

	managerXLog       = 0
	managerXact       = 1
	managerDatabase   = 4
	managerTablespace = 5

	infoCreateTablespace = 0x00 // openGauss has another code for a relative location
	infoShutdown         = 0x00 // a checkpoint
	infoSwitch           = 0x40
	infoEndOfRecovery    = 0x90
	infoCommit           = 0x00
	infoPrepare          = 0x10
	infoAbort            = 0x20
	infoCommitPrepared   = 0x30
	infoAbortPrepared    = 0x40
	infoCommitCompact    = 0x60 // openGauss only
	infoAbortWithXID     = 0x70 // openGauss only
)

// headerSize returns the size of a record header. In both formats, the last eight bytes of the
// header hold the info flags, the resource manager ID, two other bytes and the checksum.
func (f Format) headerSize() int {
	if f == OpenGauss {
		return maxHeader
	}
	return 24
}

func (f Format) isCommit(manager, info byte) bool {
	op := info & 0x70
	compact := f == OpenGauss && op == infoCommitCompact
	return manager == managerXact && (op == infoCommit || op == infoCommitPrepared || compact)
}

func (f Format) isRollback(manager, info byte) bool {
	op := info & 0x70
	withXID := f == OpenGauss && op == infoAbortWithXID
	return manager == managerXact && (op == infoAbort || op == infoAbortPrepared || withXID)
}

func endsPrepared(manager, info byte) bool {
	op := info & 0x70
	return manager == managerXact && (op == infoCommitPrepared || op == infoAbortPrepared)
}

// status is the result of reading one record.
type status uint8

const (
	complete   status = iota
	invalid           // damaged, or never written
	unfinished        // the record is valid so far, but extends past the read limit
	abandoned         // the record was truncated by a crash; valid WAL resumes at record.end
)

type record struct {
	start  wal.LSN
	end    wal.LSN // where the next record begins
	commit bool
	// prepared is true if the record commits or rolls back a prepared transaction.
	rollback, prepared bool
	prepares           bool // the record is openGauss's PREPARE TRANSACTION
	// previous is the start of the record before this one.
	previous wal.LSN
	checksum uint32
	shutdown bool      // the record is a shutdown checkpoint
	time     time.Time // see [Format.timeOf]
	// See databasesOf and describeMove.
	database, copiedFrom uint32
	dropsDatabase        bool
	// tablespace is the body of a record that creates a tablespace in an absolute location.
	tablespace []byte
}

// reader reads WAL pages, keeping one segment file open at a time.
type reader struct {
	log   *Log
	table *crc32.Table

	file    *os.File
	segment wal.LSN // WAL position at which the open file starts
	buf     []byte
	loaded  wal.LSN // WAL position of the page in buf; 0 if no page is loaded
}

func (l *Log) reader() *reader {
	return &reader{log: l, table: crc32.MakeTable(crc32.Castagnoli), buf: make([]byte, l.dir.pageSize)}
}

func (r *reader) close() {
	if r.file != nil {
		r.file.Close() // read-only
		r.file = nil
	}
}

func (r *reader) pageSize() wal.LSN    { return wal.LSN(r.log.dir.pageSize) }
func (r *reader) segmentSize() wal.LSN { return wal.LSN(r.log.dir.SegmentSize) }

func (r *reader) pageOf(at wal.LSN) wal.LSN { return at - at%r.pageSize() }

// payloadOf returns the first position after the header of a page.
func (r *reader) payloadOf(page wal.LSN) wal.LSN {
	if page%r.segmentSize() == 0 {
		return page + longHeader
	}
	return page + shortHeader
}

// page returns the page at a position, or nil if it is missing, unreadable or stale.
func (r *reader) page(at wal.LSN) []byte {
	if at == r.loaded && at != 0 {
		return r.buf
	}
	r.loaded = 0
	if start := at - at%r.segmentSize(); r.file == nil || r.segment != start {
		r.close()
		rest := r.log.From(at)
		if len(rest) == 0 || rest[0].Start != start {
			return nil
		}
		f, err := r.log.dir.OpenFile(rest[0].Name)
		if err != nil {
			return nil
		}
		r.file, r.segment = f, start
	}
	if _, err := r.file.ReadAt(r.buf, int64(at-r.segment)); err != nil || !isPageAt(r.buf, at) {
		return nil
	}
	r.loaded = at
	return r.buf
}

// remaining returns the remaining length of a record that continues from the previous page.
func remaining(page []byte) uint32 {
	if flagsOf(page)&flagContinues == 0 {
		return 0
	}
	return binary.NativeEndian.Uint32(page[16:])
}

func alignUp(at, to wal.LSN) wal.LSN { return (at + to - 1) / to * to }

// read reads the record that begins at the given position. It treats all bytes at or after limit as
// unwritten.
func (r *reader) read(at, limit wal.LSN) (record, status) {
	size := r.log.dir.format.headerSize()
	at = max(alignUp(at, alignment), r.payloadOf(r.pageOf(alignUp(at, alignment))))
	if at+wal.LSN(size) > limit {
		return record{}, unfinished
	}
	page := r.page(r.pageOf(at))
	if page == nil {
		return record{}, invalid
	}
	left := binary.NativeEndian.Uint32(page[at%r.pageSize():])
	if left < uint32(size) || left > maxRecord {
		return record{}, invalid
	}
	header, sum := make([]byte, 0, maxHeader), uint32(0)
	var tablespace []byte
	start, body := at, make([]byte, 0, timedBody)
	for {
		part := page[at%r.pageSize():]
		part = part[:min(len(part), int(left))]
		n := min(len(part), size-len(header))
		header, sum = append(header, part[:n]...), crc32.Update(sum, r.table, part[n:])
		body = append(body, part[n:min(len(part), n+timedBody-len(body))]...)
		if len(header) == size && createsTablespace(header) && len(tablespace) < maxTablespaceBody {
			tablespace = append(tablespace, part[n:]...)
		}
		at, left = at+wal.LSN(len(part)), left-uint32(len(part))
		if at > limit || (left > 0 && r.payloadOf(at) >= limit) {
			return record{}, unfinished
		}
		if left == 0 {
			rec, st := r.verify(header, sum, at)
			rec.start, rec.tablespace = start, tablespace
			r.log.dir.format.describe(&rec, header, body, binary.NativeEndian.Uint16(page))
			return rec, st
		}
		switch page = r.page(at); {
		case page == nil:
			return record{}, invalid
		case flagsOf(page)&flagOverwrites != 0:
			return record{end: at}, abandoned
		case remaining(page) != left:
			return record{}, invalid
		}
		at = r.payloadOf(at)
	}
}

// verify finishes computing a record's checksum and checks it. The checksum is computed over the
// body first and then the header.
func (r *reader) verify(header []byte, sum uint32, end wal.LSN) (record, status) {
	n := len(header)
	if crc32.Update(sum, r.table, header[:n-4]) != binary.NativeEndian.Uint32(header[n-4:]) {
		return record{}, invalid
	}
	info, manager := header[n-8], header[n-7]
	if manager == managerXLog && info&0xF0 == infoSwitch {
		return record{end: alignUp(end, r.segmentSize())}, complete
	}
	return record{end: alignUp(end, alignment), commit: r.log.dir.format.isCommit(manager, info)}, complete
}
