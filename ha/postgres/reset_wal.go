// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// pg_resetwal discards the changes since the last checkpoint, and keeps the system identifier and the
// timeline. To a standby, that looks like WAL that was removed in the normal way, although the standby
// may now have the only intact data.

// oldestSegmentStart reads the page header and the first record header of the oldest WAL segment. The
// standbys' slots keep the segment that pg_resetwal wrote, because they point to earlier WAL.
const oldestSegmentStart = `SELECT pg_read_binary_file('pg_wal/' || name, 0, 64, true) FROM pg_ls_dir('pg_wal', true, false) name
	WHERE name ~ '^[0-9A-F]{24}$' ORDER BY substr(name, 9) COLLATE "C" LIMIT 1`

// resetPosition returns the position of a segment whose first record has no predecessor, or 0. Only
// initdb and pg_resetwal write such a record.
func resetPosition(start []byte) ha.LSN {
	const pageAddress, continued, recordLength, previousRecord, end = 8, 16, 40, 48, 56 // offsets in xlog_internal.h and xlogrecord.h
	if len(start) < end {
		return 0
	}
	order := binary.NativeEndian
	beginsWithRecord := order.Uint32(start[continued:]) == 0 && order.Uint32(start[recordLength:]) != 0
	if !beginsWithRecord || order.Uint64(start[previousRecord:]) != 0 {
		return 0
	}
	return ha.LSN(order.Uint64(start[pageAddress:]))
}

// checkNotReset returns a resetError if the upstream's WAL was reset after the given position.
func (e *Engine) checkNotReset(ctx context.Context, up ha.Upstream, mine ha.LSN) error {
	conn, err := e.peers.open(ctx, up, applicationName, pgx.ConnectConfig)
	var start []byte
	if err == nil {
		defer closeSession(conn)
		err = conn.QueryRow(ctx, oldestSegmentStart).Scan(&start)
	}
	switch {
	case unresponsive(err):
		return fmt.Errorf("cannot read the oldest WAL of %s: %w", up.Member, err)
	case err != nil: // a login that may only replicate must still be able to copy
		e.log.Warn("cannot check whether the upstream's WAL was reset", zap.Error(err))
	case resetPosition(start) > mine:
		return &resetError{member: e.cfg.Member, upstream: up.Member}
	}
	return nil
}

// resetError holds back the copy of an upstream on which pg_resetwal was run.
type resetError struct{ member, upstream ha.MemberID }

func (e *resetError) Error() string {
	return fmt.Sprintf("%[1]s keeps its data, because pg_resetwal was run on %[2]s, which can lose and corrupt data. "+
		`To continue with the standbys' data, stop the manager of %[2]s. To accept the loss, run "gausskit reinit --force %[1]s"`, e.member, e.upstream)
}

func (e *resetError) Unwrap() error { return ha.ErrDataAtRisk }
