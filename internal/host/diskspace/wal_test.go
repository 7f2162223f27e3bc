// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package diskspace_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/host/diskspace"
)

func TestWALLimitsFollowTheVolume(t *testing.T) {
	for _, c := range []struct {
		size, free, limit, share uint64 // MiB
		short                    bool
	}{
		{0, 0, 64, 8192, false}, // not measured
		{1024, 300, 300, 256, false},
		{1024, 200, 200, 256, true},
		{1024, 1, 64, 256, true},
		{1 << 20, 9000, 9000, 8192, false},
		{1 << 20, 8000, 8000, 8192, true},
	} {
		u := diskspace.Usage{Size: c.size << 20, Free: c.free << 20}
		if limit, short := u.WALLimit(); uint64(limit>>20) != c.limit || short != c.short || uint64(u.WALShare()>>20) != c.share {
			t.Errorf("WALLimit() = %d, %t and WALShare() = %d, want %+v", limit, short, u.WALShare(), c)
		}
	}
}

func TestOnlyFilesOnItsVolumeTakeSpaceFromWAL(t *testing.T) {
	dir := t.TempDir()
	wal := diskspace.Directories{Run: dir}.Measure()[0].Usage
	wal.Free, wal.Size = 19<<30, 20<<30
	if wal.IsShortAfter(dir, 1<<30) || !wal.IsShortAfter(dir, 16<<30) {
		t.Error("on one volume of 20 GiB, want room for 1 GiB and not for 16 GiB")
	}
	if wal.Device++; wal.IsShortAfter(dir, 16<<30) {
		t.Error("files on another volume count against the WAL")
	}
}
