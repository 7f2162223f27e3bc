// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"encoding/binary"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/gate"
)

// pg_resetwal discards the changes since the last checkpoint, and keeps the system identifier and the
// timeline. To a standby, that looks like WAL that was removed in the normal way, although the standby
// may now have the only intact data.

// oldestSegmentStart reads the page header and the first record header of the oldest WAL segment. The
// standbys' slots keep the segment that pg_resetwal wrote, because they point to earlier WAL.
const oldestSegmentStart = `SELECT pg_read_binary_file('pg_wal/' || name, 0, 64, true) FROM pg_ls_dir('pg_wal', true, false) name
	WHERE name ~ '^[0-9A-F]{24}$' ORDER BY substr(name, 9) COLLATE "C" LIMIT 1`

// Offsets in the first page of a segment (xlog_internal.h and xlogrecord.h).
const pageAddress, continued, recordLength, previousRecord = 8, 16, 40, 48

// resetPosition returns the position of a segment whose first record has no predecessor, or 0. Only
// initdb and pg_resetwal write such a record.
func resetPosition(start []byte) ha.LSN {
	if len(start) < previousRecord+8 {
		return 0
	}
	order := binary.NativeEndian
	beginsWithRecord := order.Uint32(start[continued:]) == 0 && order.Uint32(start[recordLength:]) != 0
	if !beginsWithRecord || order.Uint64(start[previousRecord:]) != 0 {
		return 0
	}
	return ha.LSN(order.Uint64(start[pageAddress:]))
}

// findReset reports a reset if the stopped server had standbys, and its WAL consists of the one record that
// pg_resetwal writes.
func (cu *custodian) findReset() (none gate.OwnWAL) {
	segments, _ := fs.Glob(os.DirFS(cu.cfg.DataDir), "pg_wal/"+strings.Repeat("[0-9A-F]", 24)) // the patterns are valid
	slots, _ := fs.Glob(os.DirFS(cu.cfg.DataDir), "pg_replslot/"+slotPrefix+"*")
	if len(segments) != 1 || len(slots) == 0 {
		return none
	}
	f, err := os.Open(cu.dir.Path(segments[0]))
	if err != nil {
		return none // the server reports unreadable WAL
	}
	defer f.Close()
	const afterCheckpoint = 256
	start := make([]byte, afterCheckpoint)
	if _, err := io.ReadFull(f, start); err != nil || resetPosition(start) == 0 {
		return none
	}
	end := recordLength + int(binary.NativeEndian.Uint32(start[recordLength:]))
	if end < len(start) && len(bytes.Trim(start[end:], "\x00")) == 0 {
		return gate.OwnWAL{ResetBy: "pg_resetwal", ToAccept: "start and stop this server once with pg_ctl"}
	}
	return none
}
