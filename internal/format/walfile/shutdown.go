// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// ShutDownAt reports whether the last record before a position is the checkpoint of a clean shutdown. The result is
// false if that WAL cannot be read.
func (l *Log) ShutDownAt(ctx context.Context, end wal.LSN) bool {
	last, err := l.LastHeader(ctx, end)
	if err != nil || last.Start == 0 {
		return false
	}
	r := l.reader()
	defer r.close()
	rec, status := r.read(last.Start, end)
	return status == complete && rec.shutdown && rec.end == end
}
