// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestGapIsReportedUntilABackupCoversIt(t *testing.T) {
	const first, second = "000000020000000000000010", "000000020000000000000011"
	dir, began := t.TempDir(), time.Unix(1_800_000_000, 0)
	for i, name := range []string{first, second, second + ".partial"} {
		path, written := filepath.Join(dir, name), began.Add(time.Duration(i)*time.Minute)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, written, written); err != nil {
			t.Fatal(err)
		}
	}
	for backup, want := range map[time.Duration]string{-time.Hour: first + " to " + second + ",", time.Second: second + " to " + second + ",", 90 * time.Second: ""} {
		if got := gapWarning(dir, began.Add(backup).UnixNano()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with a backup at %v the warning is %q, want %q", backup, got, want)
		}
	}
}

func TestGapOfAFormerPrimaryIsReportedUntilALaterBackup(t *testing.T) {
	const segment = "000000020000000000000010"
	file, promoted := filepath.Join(t.TempDir(), "gap"), time.Unix(1_800_000_000, 0)
	if err := errors.Join(os.WriteFile(file, []byte(segment), 0o600), os.Chtimes(file, promoted, promoted)); err != nil {
		t.Fatal(err)
	}
	if got := inheritedGapWarning(file, 0); got != "" {
		t.Errorf("without a backup the warning is %q, want none", got)
	}
	if got := inheritedGapWarning(file, promoted.Add(-time.Hour).UnixNano()); !strings.Contains(got, segment) {
		t.Errorf("with an earlier backup the warning is %q, want one that names %s", got, segment)
	}
	got := inheritedGapWarning(file, promoted.Add(time.Hour).UnixNano())
	if _, err := os.Stat(file); got != "" || err == nil {
		t.Errorf("with a later backup the warning is %q and the file's status is %v, want no warning and no file", got, err)
	}
}
