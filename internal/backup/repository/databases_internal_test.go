// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// with returns an archive after a change of each of its backups.
func with(a Archive, change func(*Backup)) Archive {
	a.Backups = slices.Clone(a.Backups)
	for i := range a.Backups {
		change(&a.Backups[i])
	}
	return a
}

func ofVersion(version int, a Archive) Archive {
	return with(a, func(b *Backup) { b.Note.Version = version })
}

func TestChooseAmongUnusableBackupsAndSeveralDatabases(t *testing.T) {
	first, second := archiveUntil("1", 9, 1, 5), archiveUntil("2", 20, 11)
	abandoned := with(first, func(b *Backup) { b.Abandoned = true })
	incomplete := with(first, func(b *Backup) { b.Incomplete = true })
	promoted := Archive{Name: "1", Backups: []Backup{backupOn(1, 1, segment), backupOn(6, 3, segment)}}
	for _, c := range []struct {
		catalog Catalog
		target  Target
		want    string
	}{
		{Catalog{first}, Target{Timeline: 1, Time: onDay(4)}, "1 b1"},
		{Catalog{promoted}, Target{Timeline: 2}, "1 b1"},
		{Catalog{with(first, func(b *Backup) { b.Abandoned = b.Label == "b5" })}, Target{}, "1 b1"},
		{Catalog{first, second}, Target{Present: "1"}, "1 b5"},
		{Catalog{first, second}, Target{Present: "2", Time: onDay(4)}, "1 b1"},
		{Catalog{archiveUntil("1", 20, 1), archiveUntil("2", 12, 11)}, Target{Present: "2", Time: onDay(12)}, "2 b11"},
		{Catalog{abandoned, second}, Target{Present: "1", InPlace: true}, "use --to latest"},
		{Catalog{abandoned, second}, Target{Present: "1"}, "remove setup.restore.time"},
		{Catalog{incomplete}, Target{Archive: "1"}, "lacks files that the backup b5 needs"},
		{Catalog{incomplete, second}, Target{Time: onDay(4)}, "lacks files that the backup b1 needs"},
		{Catalog{incomplete, second}, Target{Archive: "2"}, "2 b11"},
		{Catalog{first, with(second, func(b *Backup) { b.Incomplete = true })}, Target{Archive: "1"}, "1 b5"},
		{Catalog{unreadable("2", errors.New("empty")), first}, Target{Backup: "b11"}, "cannot read the archive 2"},
		{Catalog{first, ofVersion(15, second)}, Target{}, "choose one"},
		{Catalog{ofVersion(15, first), ofVersion(15, second)}, Target{}, "choose one"},
	} {
		archive, b, err := c.catalog.Choose(c.target)
		if got := fmt.Sprintln(archive, b.Label, err); !strings.Contains(got, c.want) {
			t.Errorf("Choose(%+v) = %s, want %s", c.target, got, c.want)
		}
	}
}

func TestBackupsDateAnArchiveWithoutWAL(t *testing.T) {
	a := Archive{Backups: []Backup{backupOn(5, 1, segment), backupOn(2, 1, segment)}}
	if got, want := a.writes(), []time.Time{onDay(2), onDay(5)}; !slices.Equal(got, want) {
		t.Errorf("writes() = %v, want %v", got, want)
	}
	a.Written = onDay(7)
	if got, want := a.writes(), []time.Time{onDay(2), onDay(5), onDay(7)}; !slices.Equal(got, want) {
		t.Errorf("writes() = %v, want %v", got, want)
	}
}

func TestInterruption(t *testing.T) {
	own, restored := archiveUntil("1", 20, 1), archiveUntil("1-20260105-120000", 9, 8)
	for name, c := range map[string]struct {
		a, other Archive
		want     Period
	}{
		"from its creation":           {own, restored, Period{onDay(5), onDay(10)}},
		"an upgrade, from its WAL":    {ofVersion(14, own), ofVersion(15, restored), Period{onDay(8), onDay(10)}},
		"by one without backups":      {ofVersion(14, own), Archive{Name: restored.Name}, Period{onDay(5), onDay(6)}},
		"by itself":                   {own, own, Period{}},
		"by a later database":         {own, archiveUntil("2", 25, 20), Period{}},
		"of an archive without dates": {Archive{Name: "3"}, own, Period{}},
	} {
		if got, found := c.a.interruptionBy(c.other); got != c.want || found != (c.want != Period{}) {
			t.Errorf("%s: the interruption is %v, %t; want %v", name, got, found, c.want)
		}
	}
}

func TestCreationTime(t *testing.T) {
	system := fmt.Sprint(onDay(3).Unix() << 32)
	for _, c := range []struct {
		name    string
		version int
		want    time.Time
	}{{system, 15, onDay(3)}, {system, firstGaussVersion, time.Time{}}, {system + "-20260105-000000", 15, onDay(5)}, {"other", 15, time.Time{}}} {
		if got := ofVersion(c.version, archiveUntil(c.name, 9, 9)).created(); !got.Equal(c.want) {
			t.Errorf("the archive %s of version %d was created at %v, want %v", c.name, c.version, got, c.want)
		}
	}
}

func TestExpendable(t *testing.T) {
	current := ofVersion(15, archiveUntil("9-20260125-000000", 30, 25))
	beside := archiveUntil("1", 28, 10) // it has run beside the current database, so it stays
	overlaps, earlier, earliest := archiveUntil("2", 12, 5), archiveUntil("3", 6, 4), archiveUntil("4", 2, 1)
	onlyWAL := beside
	onlyWAL.Backups = nil
	late := archiveUntil("5", 24, 20) // it has run for half an hour after the current one was created
	late.Written = onDay(25).Add(30 * time.Minute)
	late.arrivals = append(late.arrivals, late.Written)
	for name, c := range map[string]struct {
		others Catalog
		want   []string
	}{
		"former databases":              {Catalog{overlaps, earliest}, []string{"2", "4"}},
		"those that explain a kept one": {Catalog{beside, overlaps, earlier, earliest}, []string{"4"}},
		"nothing to explain":            {Catalog{onlyWAL, overlaps}, []string{"2"}},
		"before an upgrade":             {Catalog{ofVersion(14, late)}, []string{"5"}},
		"beside a restored copy":        {Catalog{ofVersion(15, late)}, nil},
		"unreadable":                    {Catalog{unreadable("6", errors.New("empty"))}, nil},
	} {
		if got := append(c.others, current).Expendable(current, 7, onDay(60)); !slices.Equal(got, c.want) {
			t.Errorf("%s: Expendable() = %v, want %v", name, got, c.want)
		}
	}
	if misdated := archiveUntil(current.Name, 9, 1); misdated.Outlived(misdated, 7, onDay(60)) {
		t.Error("the current archive would be deleted, because its WAL is dated before its creation")
	}
}

// The period begins on day 23, so the backup of day 12 is normally its base.
func TestNeededFullsWithWrongDatesAndPositions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(b []Backup)
		want   int
	}{
		"nothing is wrong":                   {func([]Backup) {}, 3},
		"the clock went back during one":     {func(b []Backup) { b[4].End = onDay(2) }, 3},
		"the repository's clock was ahead":   {func(b []Backup) { b[2].archived = onDay(99) }, 3},
		"a replaced primary was ahead":       {func(b []Backup) { b[1].EndLSN = b[2].EndLSN + 1 }, 4},
		"two end at one position":            {func(b []Backup) { b[1].EndLSN = b[2].EndLSN }, 3},
		"an incremental one is dated before": {func(b []Backup) { b[3].Full, b[3].Start = false, onDay(0) }, 2},
	} {
		a := with(archiveUntil("1", 30, 1, 11, 12, 25, 26), func(b *Backup) { b.archived = time.Time{} })
		c.change(a.Backups)
		if got := a.NeededFulls(7, onDay(30), time.Time{}); got != c.want {
			t.Errorf("%s: NeededFulls() = %d, want %d", name, got, c.want)
		}
	}
}
