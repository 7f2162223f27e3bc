// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/internal/display"

// Backups describes the backups of a cluster's database; see docs/operate/backup.md. A member reports the
// results that its host has saved, and [ClusterStatus] has the latest values of all members. No
// election depends on them. Times are in Unix nanoseconds.
type Backups struct {
	// Last is when "gausskit backup" last succeeded.
	Last int64 `json:"last,omitempty"`
	// Stored is where that backup is, as REPOSITORY/CLUSTER/ARCHIVE/LABEL. It is empty unless backupRepository has it.
	Stored string `json:"stored,omitempty"`
	// Verified is the latest successful run of "gausskit backup verify".
	Verified VerifiedBackup `json:"verified,omitzero"`
	// Failed is set if a later run of that command has failed.
	Failed BackupFailure `json:"failed,omitzero"`
	// Restored is set if the database was created from a backup.
	Restored RestoreEnd `json:"restored,omitzero"`
	// RecoveryPoint says how far a restore from backupRepository gets. It is zero without a repository.
	RecoveryPoint RecoveryPoint `json:"recoveryPoint,omitzero"`
}

// RecoveryPoint is the time up to which a restore from the repository alone has every acknowledged transaction. The
// primary compares its WAL with the repository's files at intervals, and the time also advances while nothing is written.
type RecoveryPoint struct {
	// Time is in Unix nanoseconds, by the primary's clock. It is 0 if the repository has nothing that can be restored.
	Time int64 `json:"time,omitempty"`
	// LSN is a WAL position at or before which those transactions end.
	LSN LSN `json:"lsn,omitempty"`
	// Term is the term of the primary that has compared them.
	Term Term `json:"term"`
}

// VerifiedBackup describes a backup that was restored into a scratch directory and passed the data check.
type VerifiedBackup struct {
	// At is when the verification finished, in Unix nanoseconds.
	At int64 `json:"at"`
	// Taken is the time of the backup's last checkpoint, in Unix nanoseconds.
	Taken int64 `json:"taken"`
	// Took is the duration of the restore and the check.
	Took Duration `json:"took"`
	// End shows how recent the restored data was.
	End RestoreEnd `json:"end"`
}

// BackupFailure describes a failed verification of a backup.
type BackupFailure struct {
	// At is when the verification failed, in Unix nanoseconds.
	At int64 `json:"at"`
	// Cause is the beginning of the error message.
	Cause string `json:"cause"`
}

// RestoreEnd is the point at which a restore stopped replaying WAL.
type RestoreEnd struct {
	// LSN is the position of the last WAL record that was replayed.
	LSN LSN `json:"lsn"`
	// LastCommit is the time of the last transaction, in Unix nanoseconds. It is 0 if none ended after
	// the backup began.
	LastCommit int64 `json:"lastCommit,omitempty"`
	// Incomplete is true if the archive had later WAL, whose loss the operator accepted.
	Incomplete bool `json:"incomplete,omitempty"`
}

// String returns the position and the time of the last transaction.
func (e RestoreEnd) String() string {
	if e.LastCommit == 0 {
		return e.LSN.String() + " (no transaction after the backup)"
	}
	return e.LSN.String() + " (last transaction at " + display.Time(e.LastCommit).Format("2006-01-02 15:04:05.999999-07") + ")"
}

// latestBackups combines the reports of the members that have the cluster's database.
func latestBackups(c *Cluster) (all Backups) {
	for i := range c.Members {
		s := &c.Members[i].Status
		if s.SystemID != c.Identity.SystemID {
			continue
		}
		b := &s.Backups
		if b.Last > all.Last || (b.Last == all.Last && b.Stored != "") { // an older manager copies only the time
			all.Last, all.Stored = b.Last, b.Stored
		}
		if b.Restored.LSN > all.Restored.LSN {
			all.Restored = b.Restored
		}
		// A later primary may have found less than its predecessor. A term beyond the cluster's is from before a restore.
		isLater := b.RecoveryPoint.Term > all.RecoveryPoint.Term || (b.RecoveryPoint.Term == c.Reign.Term && c.Members[i].Name == c.Reign.Holder)
		if isLater && b.RecoveryPoint.Term <= c.Reign.Term {
			all.RecoveryPoint = b.RecoveryPoint
		}
		if b.Verified.At > all.Verified.At {
			all.Verified = b.Verified
		}
		if b.Failed.At > all.Failed.At {
			all.Failed = b.Failed
		}
	}
	if all.Failed.At < all.Verified.At {
		all.Failed = BackupFailure{}
	}
	return all
}
