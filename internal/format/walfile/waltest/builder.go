// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package waltest generates PostgreSQL or openGauss WAL segments for tests.
package waltest

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// The sizes are small, so that records often cross pages and segments.
const (
	PageSize    = 1 << 10
	SegmentSize = 8 * PageSize
)

// Builder builds WAL in memory. Like a real server's WAL, it begins in the second segment.
type Builder struct {
	format walfile.Format
	bytes  []byte
	flags  uint16 // header flags for the next page
	last   uint64 // the start of the last record
}

// New returns a builder without records.
func New(format walfile.Format) *Builder {
	return &Builder{format: format, bytes: make([]byte, SegmentSize)}
}

// Commit appends a commit record with a body of the given size, and returns its end position.
func (b *Builder) Commit(size int) wal.LSN { return b.record(1, 0x00, size) }

// CommitAt appends a commit record with a time, and returns its end position.
func (b *Builder) CommitAt(t time.Time) wal.LSN { return b.add(1, 0x00, timestamp(t)) }

// CommitPreparedAt appends the record of a COMMIT PREPARED that has a replication origin, and returns its
// end position.
func (b *Builder) CommitPreparedAt(t time.Time) wal.LSN { return b.endPrepared(0x30, t) }

// RollbackPreparedAt is like CommitPreparedAt for a ROLLBACK PREPARED.
func (b *Builder) RollbackPreparedAt(t time.Time) wal.LSN { return b.endPrepared(0x40, t) }

// PrepareAt appends openGauss's record of a PREPARE TRANSACTION, and returns its end position.
func (b *Builder) PrepareAt(t time.Time) wal.LSN {
	return b.add(1, 0x10, slices.Concat([]byte{255, 32}, make([]byte, 24), timestamp(t)[2:]))
}

// RollbackAt is like CommitAt for a rollback.
func (b *Builder) RollbackAt(t time.Time) wal.LSN { return b.add(1, 0x20, timestamp(t)) }

// Last returns the start of the last record.
func (b *Builder) Last() wal.LSN { return wal.LSN(b.last) }

func (b *Builder) endPrepared(info byte, t time.Time) wal.LSN {
	headers := []byte{253, 1, 0, 255, 8}
	if b.format == walfile.OpenGauss { // a longer origin, and a transaction ID before the time
		headers = binary.NativeEndian.AppendUint64([]byte{253, 1, 0, 0, 0, 255, 16}, 7412)
	}
	return b.add(1, info, append(headers, timestamp(t)[2:]...))
}

// Promote appends the record with which a promoted standby begins its timeline.
func (b *Builder) Promote(t time.Time) wal.LSN { return b.add(0, 0x90, timestamp(t)) }

// Shutdown appends a shutdown checkpoint.
func (b *Builder) Shutdown() wal.LSN { return b.record(0, 0x00, 90) }

func timestamp(t time.Time) []byte {
	return binary.NativeEndian.AppendUint64([]byte{255, 8}, uint64(t.Sub(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)).Microseconds()))
}

// Clone returns a builder that continues independently from the same WAL.
func (b *Builder) Clone() *Builder {
	c := *b
	c.bytes = slices.Clone(b.bytes)
	return &c
}

// Stale appends a commit record that does not follow the last one, as in a recycled segment.
func (b *Builder) Stale() {
	b.last = 8
	b.Commit(0)
}

// Change appends a non-commit record and returns its end position.
func (b *Builder) Change(size int) wal.LSN { return b.record(10, 0x00, size) }

// Switch ends the current segment, and returns the start of the next.
func (b *Builder) Switch() wal.LSN {
	b.record(0, 0x40, 0)
	return b.pad(SegmentSize)
}

// Abandon appends a record whose continuation was lost in a crash.
func (b *Builder) Abandon() {
	cut := len(b.bytes)/PageSize*PageSize + PageSize
	last := b.last
	b.Change(2 * PageSize)
	b.bytes = b.bytes[:cut]
	b.flags = 0x8
	b.last = last
}

// Flip corrupts the record at the given position by flipping one bit.
func (b *Builder) Flip(at wal.LSN) { b.bytes[max(at, at-at%PageSize+40)] ^= 1 }

func (b *Builder) pad(to int) wal.LSN {
	b.bytes = append(b.bytes, make([]byte, (to-len(b.bytes)%to)%to)...)
	return wal.LSN(len(b.bytes))
}

// CreateTablespace appends the record of a CREATE TABLESPACE, and returns its end position. The location
// must be shorter than 250 bytes. Only openGauss has relative locations.
func (b *Builder) CreateTablespace(location string) wal.LSN {
	info := byte(0x00)
	if !filepath.IsAbs(location) {
		info = 0x20
	}
	data := append(append([]byte("/oid"), location...), 0)
	return b.add(5, info, append([]byte{255, byte(len(data))}, data...))
}

// CopyDatabase appends PostgreSQL's record of a file copy, and returns its end position.
func (b *Builder) CopyDatabase(to, from uint32) wal.LSN {
	return b.add(4, 0x00, oids([]byte{255, 16}, to, 1663, from, 1663))
}

// DropDatabase appends the record with which PostgreSQL 14 removes a database's directory, and returns its end position.
func (b *Builder) DropDatabase(database uint32) wal.LSN {
	return b.add(4, 0x10, oids([]byte{255, 12}, database, 1, 1663))
}

// ChangeIn appends a PostgreSQL record for one block of a database, and returns its end position. header has
// the bytes that precede the block's address.
func (b *Builder) ChangeIn(database uint32, header ...byte) wal.LSN {
	return b.add(10, 0x00, oids(header, 1663, database, 1259, 0))
}

func oids(data []byte, values ...uint32) []byte {
	for _, v := range values {
		data = binary.NativeEndian.AppendUint32(data, v)
	}
	return data
}

func (b *Builder) record(manager, info byte, size int) wal.LSN {
	body := make([]byte, size)
	for i := range body {
		body[i] = byte(i)
	}
	return b.add(manager, info, body)
}

func (b *Builder) add(manager, info byte, body []byte) wal.LSN {
	header, infoAt := 24, 16
	if b.format == walfile.OpenGauss {
		header, infoAt = 32, 24
	}
	rec := append(make([]byte, header), body...)
	binary.NativeEndian.PutUint32(rec, uint32(len(rec)))
	binary.NativeEndian.PutUint64(rec[infoAt-8:], b.last)
	rec[infoAt], rec[infoAt+1] = info, manager
	covered := append(rec[header:len(rec):len(rec)], rec[:header-4]...)
	binary.NativeEndian.PutUint32(rec[header-4:], crc32.Checksum(covered, crc32.MakeTable(crc32.Castagnoli)))
	for i, c := range rec {
		if len(b.bytes)%PageSize == 0 {
			b.beginPage(i > 0, len(rec)-i)
		}
		if i == 0 {
			b.last = uint64(len(b.bytes))
		}
		b.bytes = append(b.bytes, c)
	}
	return b.pad(8)
}

func (b *Builder) beginPage(continues bool, left int) {
	order, head := binary.NativeEndian, make([]byte, 24, 40)
	if continues {
		b.flags |= 0x1
		order.PutUint32(head[16:], uint32(left))
	}
	if len(b.bytes)%SegmentSize == 0 {
		b.flags |= 0x2
		head = order.AppendUint32(order.AppendUint32(order.AppendUint64(head, 7), SegmentSize), PageSize)
	}
	order.PutUint16(head, 0xD074)
	order.PutUint16(head[2:], b.flags)
	order.PutUint64(head[8:], uint64(len(b.bytes)))
	b.bytes, b.flags = append(b.bytes, head...), 0
}

// Write writes all segments into a directory, and returns their names.
func (b *Builder) Write(t testing.TB, dir string) (names []string) {
	t.Helper()
	return b.WriteTimeline(t, dir, 1, SegmentSize)
}

// WriteTimeline is like Write for a timeline that begins at the given position.
func (b *Builder) WriteTimeline(t testing.TB, dir string, timeline uint32, from wal.LSN) (names []string) {
	t.Helper()
	for at := int(from - from%SegmentSize); at < len(b.bytes); at += SegmentSize {
		segment := make([]byte, SegmentSize)
		copy(segment, b.bytes[at:])
		names = append(names, fmt.Sprintf("%08X%016X", timeline, at/SegmentSize))
		if err := os.WriteFile(filepath.Join(dir, names[len(names)-1]), segment, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return names
}
