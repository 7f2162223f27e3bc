// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"fmt"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// walDir holds the segments. They are always on timeline 1; terms take the place of timelines.
const walDir = "pg_xlog"

// SegmentSize is the size of a WAL segment.
const SegmentSize = 16 * ha.MiB

// WALPath returns the path of the WAL directory.
func (d *Dir) WALPath() string { return d.Path(walDir) }

// OldestSegment returns the start of the oldest WAL segment, or the end position if no
// segment is older.
func (d *Dir) OldestSegment(end ha.LSN) ha.LSN {
	entries, _ := os.ReadDir(d.WALPath()) // Observe reports an unreadable data directory
	for _, entry := range entries {
		var timeline, high, low uint64
		if n, _ := fmt.Sscanf(entry.Name(), "%8X%8X%8X", &timeline, &high, &low); n == 3 && len(entry.Name()) == 24 {
			end = min(end, ha.LSN(high<<32+low*uint64(SegmentSize)))
		}
	}
	return end
}

// WALIdleFor returns the time since a WAL file was last written, but at most limit.
func (d *Dir) WALIdleFor(limit time.Duration) time.Duration {
	entries, _ := os.ReadDir(d.WALPath()) // if the directory is unreadable, the result is limit
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			limit = min(limit, max(time.Since(info.ModTime()), 0))
		}
	}
	return limit
}
