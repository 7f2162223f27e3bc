// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestRetainedBackupsHaveTheirParents(t *testing.T) {
	var a Archive
	for i, text := range []string{"A", "b A", "C", "d C", "e b", "F", "g F"} {
		label, parent, incremental := strings.Cut(text, " ")
		a.Backups = append(a.Backups, Backup{Label: label, Full: !incremental, parent: parent, Start: onDay(1).Add(time.Duration(i) * day)})
	}
	for fulls, want := range map[int]string{1: "Fg", 2: "ACFbdeg", 9: "ACFbdeg"} {
		var got []string
		for _, b := range a.retained(fulls) {
			got = append(got, b.Label)
		}
		slices.Sort(got)
		if got := strings.Join(slices.Compact(got), ""); got != want {
			t.Errorf("retained(%d) = %s, want %s", fulls, got, want)
		}
	}
}

func labelAt(start time.Time) string { return strings.ToUpper(strconv.FormatInt(start.Unix(), 36)) }

func TestUploadInProgressIsNotDeleted(t *testing.T) {
	var a Archive
	for _, start := range []time.Time{onDay(2), onDay(4), onDay(30)} {
		a.Backups = append(a.Backups, Backup{Label: labelAt(start), Start: start})
	}
	dirs := []string{labelAt(onDay(2)), labelAt(onDay(3)), labelAt(onDay(5)), "not-a-backup"}
	if got := a.unlisted(dirs, onDay(6)); !slices.Equal(got, dirs[1:2]) {
		t.Errorf("unlisted() = %v, want %v", got, dirs[1:2])
	}
	if got := (Archive{}).unlisted(dirs, onDay(6)); len(got) > 0 {
		t.Errorf("with an empty catalog, unlisted() = %v, want nothing", got)
	}
}

func FuzzParseListing(f *testing.F) {
	f.Add("2027-01-02 07:06:28;12;a;b/c\n")
	f.Fuzz(func(t *testing.T, text string) {
		if entries, err := parseListing(text); (entries == nil) == (err == nil) {
			t.Errorf("parseListing(%q) = %v, %v, want either entries or an error", text, entries, err)
		}
	})
}
