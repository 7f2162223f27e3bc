// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// Backups describes the backups of a cluster's database; see docs/operate/backup.md. A member reports the
// commands that ran on its own host, and [ClusterStatus] has the latest values of all members. No
// decision depends on them. Times are in Unix nanoseconds.
type Backups struct {
	// Last is when "gausskit backup" last succeeded.
	Last int64 `json:"last,omitempty"`
	// Restored is set if the database was created from a backup.
	Restored RestoreEnd `json:"restored,omitzero"`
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
	return e.LSN.String() + " (last transaction at " + wallTime(e.LastCommit).Format("2006-01-02 15:04:05.999999-07") + ")"
}

// latestBackups combines the reports of the members that have the cluster's database.
func latestBackups(c *Cluster) (all Backups) {
	for i := range c.Members {
		s := &c.Members[i].Status
		if s.SystemID != c.Identity.SystemID {
			continue
		}
		b := &s.Backups
		all.Last = max(all.Last, b.Last)
		if b.Restored.LSN > all.Restored.LSN {
			all.Restored = b.Restored
		}
	}
	return all
}
