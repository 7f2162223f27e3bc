// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestFilesThatWereSetAsideDoNotCountAsOld(t *testing.T) {
	for name, counts := range map[string]bool{"replaced-20260314T094500Z-M7TQ/PG_15_1/5": false, "PG_15_1/5": true, "PG_15_1/replaced-x": true} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name, "16400"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if file := fileChangedBefore(dir, time.Now().Add(time.Hour)); (file != "") != counts {
			t.Errorf("with a file in %s: found %q, want a result: %t", name, file, counts)
		}
	}
}

func TestFileFromJustBeforeTheToolCountsAsOld(t *testing.T) {
	dir := t.TempDir()
	began, file := time.Now(), filepath.Join(dir, "16400")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, file} {
		if got := fileChangedBefore(path, began); got != "" {
			t.Errorf("%s counts as old, but was written after the start", got)
		}
		if fileChangedBefore(path, time.Now().Add(3*time.Second)) == "" {
			t.Errorf("found no old file in %s", path)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v after the check (error: %v), want only its file", entries, err)
	}
}

func TestFileTimesAreComparedOnTheFileSystemsClock(t *testing.T) {
	began := time.Unix(1_800_000_000, 500_000_000)
	for _, ahead := range []time.Duration{0, time.Hour, -time.Hour} {
		checked := began.Add(time.Minute)
		earliest := fileClock{stamp: checked.Add(ahead), host: checked}.earliestStamp(began)
		if margin := began.Add(ahead).Sub(earliest); margin < 10*time.Millisecond || margin > 100*time.Millisecond {
			t.Errorf("with a clock that is %v ahead, the margin is %v", ahead, margin)
		}
	}
	checked := began.Add(600 * time.Millisecond)
	if got := (fileClock{stamp: checked.Truncate(time.Second), host: checked}).earliestStamp(began); got.After(began.Truncate(time.Second)) {
		t.Errorf("on a file system that stores only seconds, a file from %v counts as older than %v", began, got)
	}
	if got := (fileClock{}).earliestStamp(began); !got.Before(began) || began.Sub(got) > time.Minute {
		t.Errorf("without a reading, got %v for %v", got, began)
	}
}
