// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/command"
)

// ClockTolerance is how far a recorded time may be ahead of a host's clock before it counts as being in the future.
const ClockTolerance = 2 * time.Minute

func (b Backup) isFuture(now time.Time) bool {
	return later(b.Start, b.End).After(now.Add(ClockTolerance))
}

// Future returns the backups that are dated in the future, oldest first.
func (a Archive) Future(now time.Time) []Backup {
	return slices.DeleteFunc(slices.Clone(a.Backups), func(b Backup) bool { return !b.isFuture(now) })
}

// NeededFulls returns how many full backups the expiry must keep. They cover the retention period, the newest intact backup, and the
// backup that was verified last. That one is given by [ha.VerifiedBackup].Taken, which is zero if there is none.
// Without [Tool.ReadWAL], no backup is known to be usable, and all are kept.
func (a Archive) NeededFulls(days int, now, verified time.Time) (count int) {
	var beforePeriod, intact, full int // indexes of full backups
	var reached ha.LSN                 // the end of the backup beforePeriod
	good := len(a.Backups)
	var date time.Time // a backup is no older than its predecessors, whatever the clock said
	for i, b := range a.Backups {
		if b.Full {
			full = i
		}
		if !b.isFuture(now) {
			date = later(date, b.End)
		}
		if !b.archived.After(now.Add(ClockTolerance)) { // the repository's time exposes a clock that was behind
			date = later(date, b.archived)
		}
		isOld := later(date, b.End).Before(now.AddDate(0, 0, -days))
		isBase := b.Full && b.usable() && !b.Until.IsZero()
		if isOld && isBase && b.EndLSN >= reached { // gs_probackup's backups are in the order of their dates
			beforePeriod, reached = i, b.EndLSN
		}
		if b.usable() && !b.Damaged {
			intact = full
		}
		if !verified.Before(b.Start) && !verified.After(b.End) {
			good = min(good, full)
		}
	}
	oldest := min(beforePeriod, intact, good)
	for i, b := range a.Backups {
		// gs_probackup counts by date.
		displaces := slices.ContainsFunc(a.Backups[oldest:], func(kept Backup) bool { return kept.Full && b.Start.After(kept.Start) })
		if b.Full && (i >= oldest || displaces) {
			count++
		}
	}
	return max(1, count)
}

func (p pgBackRest) Expire(ctx context.Context, archive string, fulls int) error {
	return p.each(ctx, longTimeout, archive, fmt.Sprintf("--repo1-retention-full-type=count --repo1-retention-full=%d expire", fulls))
}

func (p pgBackRest) DeleteBackup(ctx context.Context, archive, label string) error {
	const keepAll = "--repo1-retention-full-type=count --repo1-retention-full=9999999"
	return p.each(ctx, longTimeout, archive, keepAll+" --set="+label+" expire")
}

func (p probackup) DeleteBackup(ctx context.Context, archive, label string) error {
	_, err := p.run(ctx, longTimeout, p.command("delete", archive, "-i", label))
	return err
}

// labelOffset returns the UTC offset for the next backup. pgBackRest labels a backup with the local time, and refuses a label that is
// not later than all others. The offset is 0 unless a label is ahead, because of a host's zone or a wrong clock. It is then just large enough.
func labelOffset(labels []string, now time.Time) time.Duration {
	const layout = "20060102-150405"
	var ahead time.Duration
	for _, label := range labels {
		own := label[strings.LastIndex(label, "_")+1:] // an incremental backup's label begins with that of the full one
		if at, err := time.Parse(layout, strings.TrimRight(own, "FDI")); err == nil {
			ahead = max(ahead, at.Sub(now))
		}
	}
	if ahead == 0 {
		return 0
	}
	return min(ahead, (math.MaxInt32-2)*time.Second).Truncate(time.Second) + 2*time.Second
}

// zoneFile returns a time zone with a fixed offset, in version 1 of the format of RFC 8536. The variable TZ cannot express more than a day.
func zoneFile(offset time.Duration) []byte {
	const name = "UTC\x00"
	file := append([]byte("TZif"), make([]byte, 32)...) // without transitions, leap seconds or indicators
	for _, n := range []uint32{1, uint32(len(name)), uint32(offset / time.Second)} {
		file = binary.BigEndian.AppendUint32(file, n) // the number of local time types, the size of their names, and the offset of the type
	}
	return append(append(file, 0, 0), name...)
}

// labelZone returns the variable TZ for the next backup.
func (p pgBackRest) labelZone(ctx context.Context, archive string) (string, error) {
	labels, err := p.names(ctx, "backup/"+archive) // includes an interrupted backup
	offset := labelOffset(labels, time.Now())
	if err != nil || offset == 0 {
		return "TZ=UTC0", err
	}
	file := filepath.Join(p.RunDir, "backup-zone")
	_, err = p.run(ctx, shortTimeout, command.Cmd{Path: "/bin/sh", Args: []string{"-ec", `cat >"$1"`, "sh", file}, Stdin: zoneFile(offset)})
	return "TZ=:" + file, err
}
