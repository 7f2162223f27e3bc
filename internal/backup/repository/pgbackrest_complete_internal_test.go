// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"slices"
	"testing"
)

func TestBackupThatLacksAFileIsSkipped(t *testing.T) {
	a := Archive{Name: "1", Backups: []Backup{
		{Label: "1F", Full: true, stored: 30},
		{Label: "2F", Full: true, stored: 30},
		{Label: "2F_3I", parent: "2F", stored: 5},
	}}
	a.markIncomplete(map[string]entry{
		"1F/bundle/1": {Size: 20}, "1F/pg_data/backup_label.zst": {Size: 10},
		"2F/bundle/1": {Size: 20}, "2F/backup.manifest": {Size: 99}, "2F/backup.manifest.copy": {Size: 99},
		"2F_3I/bundle/1": {Size: 5},
	})
	var got []bool
	for _, b := range a.Backups {
		got = append(got, b.Incomplete)
	}
	if want := []bool{false, true, true}; !slices.Equal(got, want) {
		t.Fatalf("Incomplete is %v, want %v", got, want)
	}
	for named, want := range map[string]string{"": "1F", "2F": "2F"} {
		if _, b, err := (Catalog{a}).Choose(Target{Backup: named}); err != nil || b.Label != want {
			t.Errorf("a restore of backup %q starts from %q (%v), want %s", named, b.Label, err, want)
		}
	}
	a.Backups = a.Backups[1:]
	if _, b, err := (Catalog{a}).Choose(Target{}); err == nil {
		t.Errorf("a restore starts from the incomplete backup %s", b.Label)
	}
}
