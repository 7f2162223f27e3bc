// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

func withWAL(t *testing.T) *gsdata.Dir {
	d := &gsdata.Dir{DataDir: t.TempDir()}
	if err := os.Mkdir(d.WALPath(), 0o700); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestOldestSegment(t *testing.T) {
	d := withWAL(t)
	for _, name := range []string{"0000000100000001000000FE", "000000010000000200000009", "000000010000000000000001.backup", "archive_status"} {
		if err := os.WriteFile(filepath.Join(d.WALPath(), name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := d.OldestSegment(2<<32), ha.LSN(0x1_FE00_0000); got != want {
		t.Errorf("OldestSegment() = %v, want %v", got, want)
	}
}

func TestWALIdleFor(t *testing.T) {
	d := withWAL(t)
	file, old := filepath.Join(d.WALPath(), "segment"), time.Now().Add(-2*time.Hour)
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := d.WALIdleFor(time.Hour); got >= time.Hour {
		t.Errorf("WALIdleFor(1h) with a new file = %v, want less", got)
	}
	if err := os.Chtimes(file, old, old); err != nil {
		t.Fatal(err)
	}
	if got := d.WALIdleFor(time.Hour); got != time.Hour {
		t.Errorf("WALIdleFor(1h) with an old file = %v, want 1h", got)
	}
}
