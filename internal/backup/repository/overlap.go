// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"slices"
	"time"
)

// A database that is set aside and brought back continues its archive, which therefore also reaches the times at which
// another database was serving. The repository does not tell that from an idle database with a restored copy beside it,
// so only the operator can choose for those times.

// writes returns the times at which the archive has received WAL, in order. The dates of its backups are from the hosts'
// clocks, and count only if it has none.
func (a Archive) writes() (times []time.Time) {
	if len(a.arrivals) > 0 {
		return slices.Clone(a.arrivals)
	}
	for _, b := range a.Backups {
		times = append(times, b.End)
	}
	if !a.Written.IsZero() {
		times = append(times, a.Written)
	}
	slices.SortFunc(times, time.Time.Compare)
	return times
}

// interruptionBy returns the time for which another database may have replaced the archive's. That begins and ends with
// a write to this archive, because the other database need not have archived anything at its start or its end.
func (a Archive) interruptionBy(other Archive) (p Period, found bool) {
	own, signs := a.writes(), other.writes()
	if !a.precedesUpgrade(other) { // an upgrade creates the new database while the old one still runs
		signs = append(signs, other.created())
	}
	if other.Name == a.Name || len(own) == 0 {
		return p, false
	}
	signs = slices.DeleteFunc(signs, func(t time.Time) bool { return t.Before(own[0]) || !t.Before(own[len(own)-1]) })
	if len(signs) == 0 {
		return p, false
	}
	firstAfter := func(t time.Time) int { return slices.IndexFunc(own, t.Before) }
	first, last := slices.MinFunc(signs, time.Time.Compare), slices.MaxFunc(signs, time.Time.Compare)
	return Period{own[firstAfter(first)-1], own[firstAfter(last)]}, true
}

// checkUninterrupted fails if another database may have been serving in place of an archive's at a time.
func (c Catalog) checkUninterrupted(a Archive, t Target) error {
	for _, other := range c {
		if p, found := a.interruptionBy(other); found && p.has(t.Time) {
			return fmt.Errorf("the cluster may have had another database at that time, so choose one with %s: %s",
				t.option("archive"), describeInterruption(a, other, p))
		}
	}
	return nil
}

// has reports whether a time is in the period, without its end.
func (p Period) has(t time.Time) bool { return !t.Before(p.From) && t.Before(p.To) }

func describeInterruption(a, other Archive, p Period) string {
	reach := "it has no usable backup"
	if len(other.Periods()) > 0 {
		reach = "the repository has " + Catalog{other}.describe()
	}
	return fmt.Sprintf("between %s and %s, the database of archive %s was in use too (%s). If that was a restore which you have undone, "+
		"archive %s has the data from before that restore", p.From.UTC().Format(TimeLayout), p.To.UTC().Format(TimeLayout), other.Name, reach, a.Name)
}

// Overlaps returns the parts of an archive's periods for which a restore must name that archive. present is the value
// of [Target].Present. It needs [Tool.ReadWAL] for every archive.
func (c Catalog) Overlaps(a Archive, present string) (list []Period) {
	var edges []time.Time // the result of Choose changes only at these times
	for _, x := range c {
		for _, p := range x.Periods() {
			edges = append(edges, p.From, p.To, p.To.Add(time.Second))
		}
		if p, found := a.interruptionBy(x); found {
			edges = append(edges, p.From, p.To)
		}
	}
	slices.SortFunc(edges, time.Time.Compare)
	edges = slices.CompactFunc(edges, time.Time.Equal)
	periods := a.Periods()
	for i := 1; i < len(edges); i++ {
		part := Period{edges[i-1], edges[i]}
		if !slices.ContainsFunc(periods, func(p Period) bool { return p.has(part.From) }) {
			continue
		}
		if chosen, _, _ := c.Choose(Target{Time: part.From, Present: present}); chosen == a.Name { // empty after a refusal
			continue
		}
		if last := len(list) - 1; last >= 0 && list[last].To.Equal(part.From) {
			list[last].To = part.To
		} else {
			list = append(list, part)
		}
	}
	return list
}

// Expendable returns the names of the archives that are [Archive.Outlived]. It omits those that show when the database
// of a remaining archive was not serving. It needs [Tool.ReadWAL] for all archives with backups, except the current one.
func (c Catalog) Expendable(current Archive, days int, now time.Time) (names []string) {
	var kept, outlived Catalog
	for _, a := range c {
		if a.Outlived(current, days, now) {
			outlived = append(outlived, a)
		} else if a.Name != current.Name { // it was created after all that are outlived
			kept = append(kept, a)
		}
	}
	for i := 0; i < len(kept); i++ {
		var rest Catalog
		for _, other := range outlived {
			if _, found := kept[i].interruptionBy(other); found && len(kept[i].Backups) > 0 {
				kept = append(kept, other)
			} else {
				rest = append(rest, other)
			}
		}
		outlived = rest
	}
	for _, a := range outlived {
		names = append(names, a.Name)
	}
	return names
}
