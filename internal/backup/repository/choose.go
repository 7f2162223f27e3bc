// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Target describes what to restore. Every field is optional.
type Target struct {
	Time            time.Time
	Archive, Backup string
	Timeline        uint32
	// Present is the archive of the database that a restore in place replaces. It is preferred if it reaches the target.
	Present string
	// InPlace is true if the target is from "gausskit restore", and not from setup.restore. It changes only the errors.
	InPlace bool
}

// option returns the name by which the operator sets a field of the target.
func (t Target) option(field string) string {
	if t.InPlace {
		return "--" + field
	}
	return "setup.restore." + field
}

// toTheEnd says how the operator restores an archive to its end.
func (t Target) toTheEnd() string {
	if t.InPlace {
		return "use --to latest"
	}
	return "remove setup.restore.time and set setup.restore.cluster"
}

// startsFrom accepts an incomplete backup only by its label. The tool then reports what is missing.
func (t Target) startsFrom(b Backup) bool {
	return b.Omitted == "" && (!b.Incomplete || t.Backup != "") && t.reachedFrom(b)
}

func (t Target) reachedFrom(b Backup) bool {
	inTime := t.Time.IsZero() || !b.End.After(t.Time)
	switch {
	case t.Backup != "":
		return b.Label == t.Backup
	case t.Timeline != 0: // only the WAL of the last timeline was traced
		on := timelineOf(b.EndSegment)
		return inTime && (on == t.Timeline || (on < t.Timeline && !b.Abandoned))
	}
	return inTime && !b.Abandoned && t.Time.Before(b.Until.Add(time.Second))
}

// Choose returns the backup from which a target is restored. It needs [Tool.ReadWAL] for every archive. It does
// not guess between a database and its restored copy, unless a time decides and the copy has replaced the original.
func (c Catalog) Choose(t Target) (archive string, b Backup, err error) {
	if t.Archive+t.Backup != "" {
		return c.choose(t)
	}
	_, hasPresent := c.Find(t.Present)
	if hasPresent {
		archive, b, err = c.choose(Target{Time: t.Time, Archive: t.Present, Timeline: t.Timeline, InPlace: t.InPlace})
	}
	if !hasPresent || (err != nil && !t.Time.IsZero()) {
		archive, b, err = c.choose(t)
	}
	if err != nil || t.Time.IsZero() {
		return archive, b, err
	}
	chosen, _ := c.Find(archive)
	if err := c.checkUninterrupted(chosen, t); err != nil {
		return "", Backup{}, err
	}
	return archive, b, nil
}

func (c Catalog) choose(t Target) (archive string, b Backup, err error) {
	if err := c.checkReadable(t); err != nil {
		return "", b, err
	}
	c = slices.DeleteFunc(slices.Clone(c), func(a Archive) bool { return len(a.Backups) == 0 })
	if len(c) == 0 {
		return "", b, errors.New("it has no backup; check the location, and the name of the cluster that was backed up")
	}
	fitting := slices.DeleteFunc(slices.Clone(c), func(a Archive) bool {
		return (t.Archive != "" && a.Name != t.Archive) || a.newest(t.startsFrom).Label == ""
	})
	incomplete := c.incompleteFor(t)
	switch _, known := c.Find(t.Archive); {
	case t.Archive != "" && !known:
		return "", b, fmt.Errorf("%s is %q, but the repository has only %s", t.option("archive"), t.Archive, c.describe())
	case incomplete.Label != "" && incomplete.Omitted == "":
		return "", b, fmt.Errorf("the repository lacks files that the backup %s needs, and no complete backup reaches the target", incomplete.Label)
	case incomplete.Label != "":
		return "", b, fmt.Errorf("the backup %s lacks the tablespace in %s, and no complete backup reaches the target; see %s",
			incomplete.Label, incomplete.Omitted, incompleteHelp)
	case len(fitting) == 0 && t.Backup != "":
		return "", b, fmt.Errorf("cannot find the backup %q of %s; gausskit backup list shows the backups of each archive", t.Backup, t.option("backup"))
	case len(fitting) == 0:
		return "", b, fmt.Errorf("no backup reaches the target; it has %s. To restore everything, %s", c.describe(), t.toTheEnd())
	}
	chosen := fitting[len(fitting)-1]
	rivals := slices.DeleteFunc(c, func(a Archive) bool {
		if a.Name == chosen.Name {
			return false
		}
		if t.Archive+t.Backup != "" || a.began().After(chosen.began()) {
			return true
		}
		// A restore may have left out the rows that are now wanted. An upgrade keeps all of them.
		replaced := a.Written.Before(chosen.began())
		return replaced && (!t.Time.IsZero() || a.precedesUpgrade(chosen))
	})
	if len(rivals) > 1 {
		return "", b, fmt.Errorf("the cluster has had several databases, so choose one with %s: %s", t.option("archive"), rivals.describe())
	}
	return chosen.Name, chosen.startOf(t), nil
}

// checkReadable fails if the target may be in an archive that cannot be read. An older database must not take its place unnoticed.
func (c Catalog) checkReadable(t Target) error {
	labelFound := t.Backup != "" && slices.ContainsFunc(c, func(a Archive) bool { return a.labeled(t.Backup).Label != "" })
	for _, a := range c {
		switch {
		case a.Err == nil:
		case t.Archive == a.Name:
			return a.Err
		case t.Archive == "" && !labelFound:
			return fmt.Errorf("%w; to restore from another archive that gausskit backup list shows, set %s", a.Err, t.option("archive"))
		}
	}
	return nil
}

const incompleteHelp = "docs/opengauss/opengauss-backup.md#incomplete-backups"

// incompleteFor returns a backup if the newest archive that reaches a target does so only with backups that lack a
// tablespace or a file. An older database must not take its place unnoticed.
func (c Catalog) incompleteFor(t Target) Backup {
	for _, a := range slices.Backward(c) {
		if t.Archive != "" && t.Archive != a.Name {
			continue
		}
		if a.newest(t.startsFrom).Label != "" {
			break
		}
		if found := a.newest(t.reachedFrom); found.Label != "" {
			return found
		}
	}
	return Backup{}
}

func (a Archive) precedesUpgrade(to Archive) bool {
	version := a.Latest().Note.Version
	return version != 0 && len(to.Backups) > 0 && version < to.Backups[0].Note.Version
}

func (c Catalog) describe() string {
	var list []string
	for _, a := range c {
		for _, p := range a.Periods() {
			list = append(list, fmt.Sprintf("archive %s from %s to %s", a.Name, p.From.UTC().Format(TimeLayout), p.To.UTC().Format(TimeLayout)))
		}
	}
	return strings.Join(list, ", ")
}
