// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var histories = flag.Uint64("histories", 150, "the number of random histories of a repository") // read-only

// eachHistory plays random histories, and calls check after each event. check returns the problem that it has found.
func eachHistory(t *testing.T, check func(h *history, last bool) error) {
	const events = 80
	for seed := range *histories {
		h := newHistory(seed)
		for n := range events {
			h.step()
			if err := check(h, n == events-1); err != nil {
				t.Fatalf("seed %d with a retention of %d days: %v, after these events:\n%s", seed, h.days, err, strings.Join(h.events, "\n"))
			}
		}
	}
}

func TestEveryTimeInTheRetentionPeriodOutlastsTheExpiry(t *testing.T) {
	expired := 0
	eachHistory(t, func(h *history, _ bool) error {
		d, start := h.serving, h.now.AddDate(0, 0, -h.days)
		restorable := slices.DeleteFunc(h.moments(start), func(at time.Time) bool { return !h.isRestorable(at) })
		isIntact := func(b *modelBackup) bool { return !b.Incomplete && !b.Damaged && !b.abandoned }
		before, hadIntact := len(d.backups), slices.ContainsFunc(d.backups, isIntact)
		h.expire()
		expired += before - len(d.backups)
		if i := slices.IndexFunc(restorable, func(at time.Time) bool { return !h.isRestorable(at) }); i >= 0 {
			return fmt.Errorf("the expiry at %v has made %v unrestorable", h.now, restorable[i])
		}
		if d.verified != nil && !slices.Contains(d.backups, d.verified) {
			return fmt.Errorf("the expiry has deleted the last verified backup %s", d.verified.Label)
		}
		if hadIntact && !slices.ContainsFunc(d.backups, isIntact) {
			return fmt.Errorf("the expiry at %v has deleted the last intact backup", h.now)
		}
		return h.checkNothingIsLeftOver(start)
	})
	if expired < int(*histories) {
		t.Errorf("only %d backups have expired in %d histories, want at least one in each on average", expired, *histories)
	}
}

// checkNothingIsLeftOver fails if the second full backup could take the place of the first.
func (h *history) checkNothingIsLeftOver(start time.Time) error {
	d := h.serving
	if h.outage || h.clockJumped || len(d.backups) == 0 {
		return nil
	}
	second := 1 + slices.IndexFunc(d.backups[1:], func(b *modelBackup) bool { return b.Full })
	b := d.backups[second]
	suffices := second > 0 && !b.Incomplete && !b.Damaged && !b.abandoned
	if suffices && b.ended.Before(start) && !slices.Contains(d.backups[:second], d.verified) {
		return fmt.Errorf("the expiry at %v has kept the backup %s, which is not needed", h.now, d.backups[0].Label)
	}
	return nil
}

func TestRestoreYieldsTheDatabaseThatWasServingOrRefuses(t *testing.T) {
	chosen, refused := 0, 0
	eachHistory(t, func(h *history, last bool) error {
		if h.expire(); !last && !h.oneIn(16) {
			return nil
		}
		c := h.catalog()
		for _, present := range []string{h.serving.name, ""} {
			listed := listedPeriods(c, present)
			for _, at := range h.moments(onDay(1)) {
				name, b, err := c.Choose(Target{Time: at, Present: present})
				if err := h.checkChoice(at, name, b, err); err != nil {
					return fmt.Errorf("a restore to %v in place of %q: %w", at, present, err)
				}
				if want, known := listed(at); known && name != want && !h.clockJumped {
					return fmt.Errorf("a restore to %v in place of %q reads the archive %q (%v), but the list shows %q", at, present, name, err, want)
				}
				if err == nil {
					chosen++
				} else if h.isRestorable(at) {
					refused++
				}
			}
		}
		return h.checkNamedArchives(c)
	})
	if refused == 0 || chosen < 2*refused {
		t.Errorf("%d restores have got a backup, and %d were asked for an archive; want both, and mostly the first", chosen, refused)
	}
}

// listedPeriods returns a function for the archive that the list offers for a time without an overlap. The list does not
// say that a period includes the rest of its last second.
func listedPeriods(c Catalog, present string) func(time.Time) (archive string, known bool) {
	overlaps := map[string][]Period{}
	for _, a := range c {
		overlaps[a.Name] = c.Overlaps(a, present)
	}
	return func(at time.Time) (archive string, known bool) {
		has := func(p Period) bool { return p.has(at) }
		for _, a := range c {
			periods := a.Periods()
			if slices.ContainsFunc(periods, func(p Period) bool { return p.To.Equal(at.Truncate(time.Second)) }) {
				return "", false
			}
			if slices.ContainsFunc(periods, has) && !slices.ContainsFunc(overlaps[a.Name], has) {
				archive += a.Name
			}
		}
		return archive, true
	}
}

// checkChoice judges the result of Choose for a time.
func (h *history) checkChoice(at time.Time, name string, b Backup, err error) error {
	serving := h.servingAt(at)
	if err != nil {
		if h.isRestorable(at) && !h.undone && !h.clockJumped {
			return fmt.Errorf("it is refused without a reason: %w", err)
		}
		return nil
	}
	if d := h.database(name); serving != nil && d != serving && d.replays(d.backup(b.Label), at) {
		return fmt.Errorf("it yields the database %s, want %s", name, serving.name)
	}
	return nil
}

// checkNamedArchives fails unless the name of the right archive is enough to get a backup from which the restore succeeds.
func (h *history) checkNamedArchives(c Catalog) error {
	for _, at := range h.moments(onDay(1)) {
		d := h.servingAt(at)
		if !h.isRestorable(at) || slices.ContainsFunc(d.backups, func(b *modelBackup) bool { return b.End != b.ended }) {
			continue // a wrong clock has also misdated the commits
		}
		if _, b, err := c.Choose(Target{Time: at, Archive: d.name}); err != nil || !d.replays(d.backup(b.Label), at) {
			return fmt.Errorf("a restore of %s to %v gets the backup %q and the error %v, want a backup that reaches that time", d.name, at, b.Label, err)
		}
	}
	return nil
}
