// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

const day = 24 * time.Hour

// Admit returns an error unless a database may start an archive. It takes the archives of the databases from which that
// one was restored or upgraded. An unrelated database, such as an empty one that was created in place of a restore,
// would become the newest backup, and the real ones would expire.
func (c Catalog) Admit(predecessors ...string) error {
	other := slices.IndexFunc(c, func(a Archive) bool { return len(a.Backups) > 0 || a.Err != nil })
	if other < 0 || slices.ContainsFunc(c, func(a Archive) bool { return slices.Contains(predecessors, a.Name) }) {
		return nil
	}
	if err := c[other].Err; err != nil {
		return fmt.Errorf("it may have the backups of another cluster of this name, so this database is not backed up; "+
			"choose another location, or remove that archive: %w", err)
	}
	return fmt.Errorf("%w (archive %s), so this database is not backed up", ErrUnrelated, c[other].Name)
}

// ErrUnrelated means that the repository has backups from which the local database does not descend.
var ErrUnrelated = errors.New("it has the backups of another cluster of this name")

// Schedule reports whether a scheduled time has passed since the last run.
type Schedule func(last, now time.Time) bool

// Needs holds what decides the next backup, besides the archive.
type Needs struct {
	Full, Incremental Schedule
	Note              Note      // that a backup would get now
	Discarded         time.Time // when WAL was last discarded; zero if it never was
	Unusable          time.Time // when the last verification failed; zero if it succeeded
}

// Due returns the reason why a backup is needed now, or "", and whether the next backup must be a full one.
func (a Archive) Due(n Needs, now time.Time) (reason string, full bool) {
	last, lastFull := a.Latest(), a.newest(func(b Backup) bool { return b.Full })
	fullBefore := a.newest(func(b Backup) bool { return b.Full && b.Label != lastFull.Label })
	switch {
	case lastFull.Label == "":
		return "the database has no backup", true
	case last.Omitted != "" || lastFull.Omitted != "":
		return "the last backup lacks a tablespace", true
	case last.Incomplete:
		return "the repository lacks files that the last backup needs", true
	case last.isFuture(now) || lastFull.isFuture(now):
		return "the last backup is dated in the future", true
	case n.Full(lastFull.Start, now):
		return "a full backup is scheduled", true
	case last.Note.Version != n.Note.Version && last.Note != (Note{}):
		return "the database was upgraded", true
	case last.Abandoned:
		return "a failover has discarded WAL that the last backup needs", true
	// Once for each scheduled one, because the damage may be in the database.
	case n.Unusable.After(lastFull.End) && now.Sub(lastFull.End) > day && n.Full(fullBefore.Start, lastFull.Start):
		return "the last verification failed", true
	case last.Gap || (n.Discarded.After(last.Start) && n.Discarded.Before(now)):
		return "the archive lacks WAL from after the last backup", false
	case last.Note.Digest != n.Note.Digest && last.Note != (Note{}):
		return "the cluster's parameters, rules or tablespaces have changed", false
	case n.Incremental(last.Start, now):
		return "an incremental backup is scheduled", false
	}
	return "", false
}

// VerificationDue reports whether the last backup should be verified now. A failed verification is repeated after the next backup.
func (a Archive) VerificationDue(schedule Schedule, results ha.Backups, now time.Time) bool {
	last := a.Latest()
	if last.Label == "" {
		return false
	}
	verified := time.Unix(0, max(results.Verified.At, results.Failed.At))
	isOutdated := results.Failed.At != 0 && verified.Before(last.End.Add(-time.Second)) && !last.isFuture(now)
	isForeign := !slices.ContainsFunc(a.Backups, func(b Backup) bool { return !verified.Before(b.Start) || b.isFuture(now) })
	if isOutdated || isForeign || verified.After(now.Add(ClockTolerance)) {
		verified = time.Time{}
	}
	return schedule(verified, now)
}

// Verifier returns the member that verifies the backups: the first standby that streams, or else the primary.
func Verifier(s *ha.ClusterStatus) ha.MemberID {
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.Status.Streaming && m.Name != s.Primary {
			return m.Name
		}
	}
	return s.Primary
}

// Outlived reports whether the archive of a former database can be deleted: it has received nothing within the retention
// period, and the current archive covers that period. The longer of both archives' periods applies. A database that kept
// running beside the current one is not a former one: the current one may be only a drill. Without [Tool.ReadWAL], only a false result is final.
// It also applies to [Maintainer.Remnants].
func (a Archive) Outlived(current Archive, days int, now time.Time) bool {
	if a.Name == current.Name || a.Err != nil || len(current.Backups) == 0 {
		return false
	}
	start := now.AddDate(0, 0, -max(days, a.Latest().Note.Days))
	written, replaced := later(a.Written, a.Latest().End), current.created()
	if a.precedesUpgrade(current) { // the new database is created while the old one still runs
		replaced = replaced.Add(time.Hour)
	}
	return !written.After(replaced) && written.Before(start) && current.hasCompleteBefore(now.AddDate(0, 0, -days))
}

// created returns when the archive's database was created or restored: the restore ID, or else the upper half of
// PostgreSQL's system identifier. It is zero for an openGauss database that was not restored.
func (a Archive) created() time.Time {
	system, id, restored := strings.Cut(a.Name, "-")
	at, _ := time.Parse("20060102-150405", id) // zero if there is none
	if n, err := strconv.ParseUint(system, 10, 64); err == nil && !restored && a.Latest().Note.Version < firstGaussVersion {
		at = time.Unix(int64(n>>32), 0)
	}
	return at
}

// firstGaussVersion separates the catalog versions of openGauss from the major versions of PostgreSQL.
const firstGaussVersion = 90000
