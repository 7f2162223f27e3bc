// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// copiesDatabase recognizes XLOG_DBASE_CREATE_FILE_COPY, which was named XLOG_DBASE_CREATE before PostgreSQL 15.
func copiesDatabase(manager, info byte) bool { return manager == managerDatabase && info&0xF0 == 0 }

// FirstFileCopy returns the end of the first record after a position whose replay replaces a database's directory with
// a copy of another directory, or 0. It returns an error only if ctx is done.
func (l *Log) FirstFileCopy(ctx context.Context, from wal.LSN) (end wal.LSN, err error) {
	if len(l.Segments) > 0 {
		from = max(from, l.Segments[0].Start)
	}
	err = l.each(ctx, from, func(rec record, _ wal.LSN) {
		if rec.fileCopy && end == 0 {
			end = rec.end
		}
	})
	return end, err
}
