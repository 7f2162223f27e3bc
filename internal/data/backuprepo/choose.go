// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backuprepo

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
}

func (t Target) startsFrom(b Backup) bool {
	inTime := t.Time.IsZero() || !b.End.After(t.Time)
	switch {
	case t.Backup != "":
		return b.Label == t.Backup
	case t.Timeline != 0: // only the WAL of the last timeline was traced
		return inTime && timelineOf(b.EndSegment) <= t.Timeline
	}
	return inTime && !b.Abandoned && t.Time.Before(b.Until.Add(time.Second))
}

// Choose returns the backup from which a target is restored. It needs [Tool.ReadWAL] for every archive. It does
// not guess between databases that were running at the same time, such as a cluster and its restored copy.
func (c Catalog) Choose(t Target) (archive string, b Backup, err error) {
	c = slices.DeleteFunc(slices.Clone(c), func(a Archive) bool { return len(a.Backups) == 0 })
	if len(c) == 0 {
		return "", b, errors.New("it has no backup; check the location, and the name of the cluster that was backed up")
	}
	fitting := slices.DeleteFunc(slices.Clone(c), func(a Archive) bool {
		return (t.Archive != "" && a.Name != t.Archive) || a.newest(t.startsFrom).Label == ""
	})
	if len(fitting) == 0 {
		return "", b, fmt.Errorf("no backup reaches the target; it has %s. To restore everything, set cluster instead of time", c.describe())
	}
	began := fitting[len(fitting)-1].began()
	fitting = slices.DeleteFunc(fitting, func(a Archive) bool { return a.Written.Before(began) }) // it was replaced
	if len(fitting) > 1 {
		return "", b, fmt.Errorf("several databases were running under this name, so choose one with setup.restore.archive: %s", fitting.describe())
	}
	return fitting[0].Name, fitting[0].newest(t.startsFrom), nil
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
