// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/operator/internal/repository"
)

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEachDatabaseHasItsOwnDirectory(t *testing.T) {
	data := t.TempDir()
	idFile := filepath.Join(data, "gausskit.restored")
	if got, err := repository.Of("/r", idFile); err == nil {
		t.Errorf("Of without pg_control = %q, want an error", got)
	}
	write(t, filepath.Join(data, "global/pg_control"), string(binary.NativeEndian.AppendUint64(nil, 42)))
	for id, want := range map[string]repository.Database{"": "/r/42", "20260314-101500\n": "/r/42-20260314-101500", "../../other": ""} {
		if _ = os.Remove(idFile); id != "" {
			write(t, idFile, id)
		}
		if got, err := repository.Of("/r", idFile); got != want || (err != nil) != (want == "") {
			t.Errorf("Of with the restore ID %q = %q, %v, want %q", id, got, err, want)
		}
	}
}

func TestArchiveWithoutTermsReplacesNoSegment(t *testing.T) {
	const name = "000000010000000000000001"
	dir := t.TempDir()
	d, fetched := repository.Database(filepath.Join(dir, "a/b")), filepath.Join(dir, "fetched")
	if err := d.Fetch(name, fetched); !errors.Is(err, repository.ErrNotArchived) {
		t.Errorf("Fetch from an empty archive = %v, want ErrNotArchived", err)
	}
	first := write(t, filepath.Join(dir, "first"), strings.Repeat("one", 10_000))
	if err := errors.Join(d.Archive(first, name, repository.NoTerm), d.Archive(first, name, repository.NoTerm)); err != nil {
		t.Fatalf("archiving the same contents twice = %v, want success", err)
	}
	if err := d.Archive(write(t, filepath.Join(dir, "second"), "two"), name, repository.NoTerm); err == nil {
		t.Error("archiving other contents under the same name succeeded, want an error")
	}
	err := d.Fetch(name, fetched)
	if got, _ := os.ReadFile(fetched); err != nil || string(got) != strings.Repeat("one", 10_000) {
		t.Errorf("Fetch = %v with %d bytes, want the first contents", err, len(got))
	}
	stored := filepath.Join(string(d), "wal", name+".gz")
	packed, _ := os.ReadFile(stored)
	write(t, stored, string(packed[:len(packed)-5]))
	err = d.Fetch(name, fetched)
	if _, statErr := os.Stat(fetched); err == nil || errors.Is(err, repository.ErrNotArchived) || !errors.Is(statErr, fs.ErrNotExist) {
		t.Errorf("Fetch of a truncated file = %v, and Stat = %v, want another error than ErrNotArchived, and no file", err, statErr)
	}
}

func TestUnusedPagesDoNotMakeSegmentsDiffer(t *testing.T) {
	page := func(start string) string { return start + strings.Repeat("\x00", 8192-len(start)) }
	records, dir := page(strings.Repeat("record", 10)), t.TempDir()
	d := repository.Database(dir)
	for _, c := range []struct {
		name, last string
		want       bool
	}{
		{"the first version", "\x74\xd0\x04\x04\x01", true}, {"a page of zeros", "", true},
		{"the rest of a record", "\x74\xd0\x05\x05\x01", false}, {"another record", strings.Repeat("\x04", 25), false},
	} {
		if err := d.Archive(write(t, filepath.Join(dir, "segment"), strings.Repeat(records, 9)+page(c.last)), "name", repository.NoTerm); (err == nil) != c.want {
			t.Errorf("Archive of a segment that ends with %s = %v, want success = %v", c.name, err, c.want)
		}
	}
}

func TestPruneKeepsWhatTheRemainingBackupsNeed(t *testing.T) {
	root := t.TempDir()
	d, first := repository.Database(filepath.Join(root, "42")), time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	day := func(n int) time.Time { return first.AddDate(0, 0, n) }
	take := func(n int, err error) error {
		return d.Take(func() time.Time { return day(n) }, func(dir string) error { write(t, filepath.Join(dir, "base.tar"), "x"); return err })
	}
	if err := errors.Join(take(0, nil), take(2, nil), take(4, nil)); err != nil || take(5, errors.New("disk full")) == nil {
		t.Fatalf("Take = %v, want three backups and one failure", err)
	}
	interrupted := write(t, filepath.Join(string(d), "base/.partial-20260302T000000.000Z/base.tar"), "x")
	archived := map[string]time.Time{"old": day(1), "00000002.history": day(0), "just-before": day(2).Add(-time.Minute), "new": day(3)}
	for name, at := range archived {
		if err := errors.Join(d.Archive(interrupted, name, repository.NoTerm), os.Chtimes(filepath.Join(string(d), "wal", name+".gz"), at, at)); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Prune(2); err != nil {
		t.Fatal(err)
	}
	for name := range archived {
		if err := d.Fetch(name, filepath.Join(t.TempDir(), "f")); (err != nil) != (name == "old") {
			t.Errorf("Fetch(%q) after Prune = %v, want only the old segment to be gone", name, err)
		}
	}
	backups, err := repository.All(root)
	if entries, _ := os.ReadDir(filepath.Join(string(d), "base")); err != nil || len(backups) != 2 || len(entries) != 2 {
		t.Fatalf("after Prune there are %v in %d directories (%v), want two backups", backups, len(entries), err)
	}
	for target, want := range map[time.Time]time.Time{{}: day(4), day(3): day(2), day(4): day(4), day(1): {}} {
		if got, err := repository.Choose(backups, target); !got.End.Equal(want) || (err != nil) != want.IsZero() {
			t.Errorf("Choose(%v) = %v, %v, want the backup of %v", target, got.End, err, want)
		}
	}
}
