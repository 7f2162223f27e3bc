// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package diskspace

import "path/filepath"

// WAL returns the volume of a data directory's WAL. Its size is 0 if it cannot be measured.
func WAL(dataDir string) Volume {
	for _, name := range []string{"pg_wal", "pg_xlog"} {
		path := filepath.Join(dataDir, name)
		if usage, err := usageOf(path); err == nil {
			return Volume{"wal", path, usage}
		}
	}
	return Volume{}
}

// WALLimit reports whether a volume is so short of space that WAL must not be kept for an absent standby or
// archive any longer, and how many bytes may still be kept. WAL that is smaller than the free space, or only a few
// segments long, is not what fills the volume.
func (u Usage) WALLimit() (limit int64, short bool) {
	const reserve, few = 8 << 30, 64 << 20
	return int64(max(u.Free, few)), u.Free < min(u.Size/4, reserve)
}

// IsShortAfter reports whether writing size bytes to dir would leave the volume short of space for WAL.
func (u Usage) IsShortAfter(dir string, size uint64) bool {
	if other, err := nearestUsage(dir); err == nil && other.Device != u.Device {
		return false
	}
	u.Free -= min(u.Free, size)
	_, short := u.WALLimit()
	return short
}

// WALShare returns a fixed limit for the WAL that is kept for an absent standby: 8 GiB, halved until it is at most
// a quarter of the volume.
func (u Usage) WALShare() int64 {
	share := uint64(8 << 30)
	for u.Size != 0 && share > max(u.Size/4, 64<<20) {
		share /= 2
	}
	return int64(share)
}
