// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// Differs reports whether two logs have different records at a position. It is false if either lacks the
// WAL there. It returns an error only if ctx is done.
func (l *Log) Differs(ctx context.Context, other *Log, at wal.LSN) (bool, error) {
	mine, err := l.recordAt(ctx, at)
	if err != nil {
		return false, err
	}
	theirs, err := other.recordAt(ctx, at)
	known := mine.start != 0 && theirs.start != 0
	return known && (mine.start != theirs.start || mine.checksum != theirs.checksum), err
}

// recordAt returns the first record that ends after a position, or the zero record if WAL is missing before it.
func (l *Log) recordAt(ctx context.Context, at wal.LSN) (first record, err error) {
	rest := l.From(at)
	part := Log{dir: l.dir, Segments: rest[:min(2, len(rest))]}
	err = part.each(ctx, at, func(rec record, gap wal.LSN) {
		if first.start == 0 && gap == 0 {
			first = rec
		}
	})
	return first, err
}
