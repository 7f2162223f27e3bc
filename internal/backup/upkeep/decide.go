// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func isPrimary(s ha.State) bool { return s == ha.StatePrimary || s == ha.StateLeading }

// backsUp reports whether a member does the primary's work. The survivor of a DCF group counts once it writes, because it has
// the only copy of its commits.
func backsUp(s ha.LocalStatus) bool {
	return isPrimary(s.State) || (s.State == ha.StateMinority && s.Writable)
}

// dutyOf returns the work of a member in a cluster with the given database.
func dutyOf(r backup.Repository, s ha.LocalStatus, system string) duty {
	if !backsUp(s) && s.State != ha.StateStandby && s.State != ha.StateMainStandby {
		return duty{}
	}
	return duty{repository: r, system: system, primary: backsUp(s)}
}

// retryDelay returns the pause after a failure that has followed some others. A backup that fails after hours must not run
// without a break, and one that blocks commits needs a longer one.
func retryDelay(earlier int, took time.Duration, blocksCommits bool) time.Duration {
	if blocksCommits {
		took *= 20
	}
	return min(minRepositoryDelay<<min(earlier, 10), max(catalogInterval/2, took))
}

// allowsExpiry reports whether the newest backup can replace older ones. While it is unusable, one of those may be the last good one.
func allowsExpiry(last repository.Backup, n repository.Needs) bool {
	return n.Unusable.IsZero() && !last.Damaged
}

// verifiedState returns the time of the backup that the expiry keeps because it was verified last, or zero. It also reports
// whether the archives of former databases may expire. Until a verification succeeds, they have the last good backup.
func verifiedState(r backup.Repository, v ha.VerifiedBackup) (good time.Time, replacesFormers bool) {
	if r.Verify == backup.Off {
		return time.Time{}, true
	}
	if v.Taken != 0 {
		good = time.Unix(0, v.Taken)
	}
	return good, v.At != 0
}

// verifiesNow reports whether a member should verify the newest backup. A new primary leaves that to the standbys that it expects.
func verifiesNow(m *backup.Member, a repository.Archive, s *ha.ClusterStatus, results ha.Backups, newPrimary bool, now time.Time) bool {
	if (newPrimary && len(s.Members) > 1) || repository.Verifier(s) != m.Name {
		return false
	}
	last := a.Latest()
	unrecorded := time.Unix(0, results.Last).Before(last.Start) // the primary records a backup after the tool has unlocked it
	if m.Engine.Traits().ListsUnvalidated && unrecorded && now.Sub(last.End) < validationGrace {
		return false
	}
	return a.VerificationDue(backup.Due(m.Repository.Verify, "0 12 * * 0"), results, now)
}

// futureWarning describes the backups that are dated in the future, or returns "".
func futureWarning(a repository.Archive, now time.Time) string {
	future := a.Future(now)
	if len(future) == 0 {
		return ""
	}
	return fmt.Sprintf("backup %s is dated %s, which is in the future, so a restore to a time cannot use it",
		future[0].Label, future[0].End.UTC().Format(repository.TimeLayout))
}

// alarmOf returns the alarm for an error of a keeper.
func alarmOf(err error) ha.AlarmCode {
	switch {
	case errors.Is(err, backup.ErrNotOwned):
		return alarmArchiveNotOwned
	case errors.Is(err, backup.ErrLostFiles):
		return alarmArchiveDamaged
	case errors.Is(err, repository.ErrUnrelated):
		return alarmBackupsUnrelated
	}
	return alarmBackupFailed
}
