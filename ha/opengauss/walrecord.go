// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
)

// LogRecord is where a record of the write-ahead log ends, and its term.
type LogRecord struct {
	End  ha.LSN // where the next record begins
	Term ha.Term
}

// The layout of the WAL (xlog_basic.h, xlog_internal.h): segments of 16 MiB, or
// 1 GiB on a shared storage, in pages of 8 KiB, each page with a header that is longer on the first page of a
// segment. A record begins with its length and its term.
const (
	walSegment     = 16 << 20
	walPage        = 8192
	walShortHeader = 24
	walLongHeader  = 40
	walAlign       = 8
	walTermMask    = 0x7FFFFFFF // XLOG_MASK_TERM
	minRecord      = 32         // XLogRecord itself
	maxRecord      = 1 << 30
)

// walName names the segment of the WAL that holds the byte at lsn, where segments have
// that size. openGauss never leaves the first timeline.
func walName(lsn ha.LSN, segment uint64) string {
	return fmt.Sprintf("00000001%08X%08X", uint64(lsn)>>32, uint64(lsn)&0xFFFFFFFF/segment)
}

// ReadRecord reads the head of the record that begins at lsn in pg_xlog of a
// data directory. Errors wrap [ErrFormat] where there is no record.
func ReadRecord(dataDir string, at ha.LSN) (LogRecord, error) {
	return readRecord(os.DirFS(filepath.Join(dataDir, "pg_xlog")), at, walSegment)
}

// readRecord reads it in a directory of segments that have that size.
func readRecord(dir fs.FS, at ha.LSN, segment uint64) (LogRecord, error) {
	if uint64(at)%walAlign != 0 || uint64(at)%walPage < walShortHeader {
		return LogRecord{}, fmt.Errorf("%w: WAL record at %v: not a valid record position", ErrFormat, at)
	}
	f, err := dir.Open(walName(at, segment))
	if err != nil {
		return LogRecord{}, fmt.Errorf("opengauss: WAL record at %v: %w", at, err)
	}
	var head [8]byte // in the byte order of the server's machine, which is this one
	if r, ok := f.(io.ReaderAt); ok {
		_, err = r.ReadAt(head[:], int64(uint64(at)%segment))
	} else {
		err = errors.ErrUnsupported
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return LogRecord{}, fmt.Errorf("opengauss: WAL record at %v: %w", at, err)
	}
	length, term := binary.NativeEndian.Uint32(head[:]), binary.NativeEndian.Uint32(head[4:])&walTermMask
	if length < minRecord || length > maxRecord {
		return LogRecord{}, fmt.Errorf("%w: WAL record at %v: invalid length %d", ErrFormat, at, length)
	}
	return LogRecord{End: recordEnd(at, length, segment), Term: ha.Term(term)}, nil
}

// recordEnd returns where the record of length bytes that begins at lsn ends:
// headers of the pages that it crosses are not part of its length, and records
// are aligned.
func recordEnd(at ha.LSN, length uint32, segment uint64) ha.LSN {
	pos, left := uint64(at), uint64(length)
	for {
		room := walPage - pos%walPage
		if left <= room {
			return ha.LSN((pos + left + walAlign - 1) &^ (walAlign - 1))
		}
		left -= room
		pos += room
		if pos%segment == 0 {
			pos += walLongHeader
		} else {
			pos += walShortHeader
		}
	}
}
