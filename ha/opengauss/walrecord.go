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

// LogRecord holds the end position and the term of a WAL record.
type LogRecord struct {
	End  ha.LSN // where the next record begins
	Term ha.Term
}

// The WAL layout (xlog_basic.h, xlog_internal.h). Segments have 16 MiB, or 1 GiB on shared storage,
// and consist of 8 KiB pages. Each page has a header, which is longer on a segment's first page. A
// record starts with its length and its term.
const (
	walSegment     = 16 << 20
	walPage        = 8192
	walShortHeader = 24
	walLongHeader  = 40
	walAlign       = 8
	walTermMask    = 0x7FFFFFFF // XLOG_MASK_TERM
	minRecord      = 32         // size of the XLogRecord header alone
	maxRecord      = 1 << 30
)

// walName returns the name of the WAL segment that contains lsn, for the given segment size.
// openGauss always uses the first timeline.
func walName(lsn ha.LSN, segment uint64) string {
	return fmt.Sprintf("00000001%08X%08X", uint64(lsn)>>32, uint64(lsn)&0xFFFFFFFF/segment)
}

// ReadRecord reads the header of the WAL record that starts at the given position, from pg_xlog in
// a data directory. The error wraps [ErrFormat] if there is no record.
func ReadRecord(dataDir string, at ha.LSN) (LogRecord, error) {
	return readRecord(os.DirFS(filepath.Join(dataDir, "pg_xlog")), at, walSegment)
}

// readRecord reads a record header from a directory of segments of the given size.
func readRecord(dir fs.FS, at ha.LSN, segment uint64) (LogRecord, error) {
	if uint64(at)%walAlign != 0 || uint64(at)%walPage < walShortHeader {
		return LogRecord{}, fmt.Errorf("%w: WAL record at %v: not a valid record position", ErrFormat, at)
	}
	f, err := dir.Open(walName(at, segment))
	if err != nil {
		return LogRecord{}, fmt.Errorf("opengauss: WAL record at %v: %w", at, err)
	}
	var head [8]byte // in native byte order, because the server runs on this machine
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

// recordEnd returns the end of a record, given its start position and its length in bytes. It
// accounts for the page headers that the record crosses, and for alignment.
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
