// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/internal/backup/repository"
)

// BackupList describes a cluster's part of a backup repository.
type BackupList struct {
	Location string          `json:"location"`
	Archives []BackupArchive `json:"archives"` // oldest first
}

// BackupArchive holds the backups and the WAL of one database. A restore or a major upgrade starts a new one.
type BackupArchive struct {
	Name    string          `json:"name"`    // the value for setup.restore.archive
	Current bool            `json:"current"` // it belongs to this member's database
	Periods []RestorePeriod `json:"periods"` // more than one if the WAL has gaps
	Backups []StoredBackup  `json:"backups"` // oldest first
	// Overlaps are the parts of the periods in which the cluster may have had another database, as before the undo of a
	// restore. A restore to such a time must name its archive.
	Overlaps []RestorePeriod `json:"overlaps,omitempty"`
	// Problem says why the archive cannot be read. Its periods and backups are then unknown.
	Problem string `json:"problem,omitempty"`
}

// RestorePeriod is a span of time to which a database can be restored.
type RestorePeriod struct {
	From time.Time `json:"from"`
	// To is when the period's last WAL was archived. The last commit in that WAL is earlier.
	To time.Time `json:"to"`
}

// StoredBackup is a finished backup in a repository.
type StoredBackup struct {
	Label    string    `json:"label"` // the value for setup.restore.backup
	Full     bool      `json:"full"`
	Finished time.Time `json:"finished"`
	Size     int64     `json:"size"` // of the restored database, in bytes
	// Abandoned is true if a failover has discarded WAL that the backup needs. A restore skips such a backup.
	Abandoned bool `json:"abandoned,omitempty"`
	// Damaged is true if the backup has a page with a wrong checksum. A restore prefers an earlier backup that is intact.
	Damaged bool `json:"damaged,omitempty"`
	// Omitted names the locations of the tablespaces that the backup lacks. A restore skips such a backup.
	Omitted string `json:"omitted,omitempty"`
	// Incomplete is true if the repository lacks a file that the backup needs. A restore skips such a backup.
	Incomplete bool `json:"incomplete,omitempty"`
}

// ListBackups reads [Config].BackupRepository. On a host that has no database or no such repository, it reads the
// repository of setup.restore, if there is one. It needs neither the store nor a running member.
func (c *Config) ListBackups(ctx context.Context) (BackupList, error) {
	own, _ := c.backups().Local().Archive() // empty without a database
	from := c.backups().Own()
	if c.restoresFromRepository() && (own == "" || !c.hasRepository()) {
		from = c.sourceRepository()
	} else if !c.hasRepository() {
		return BackupList{}, c.origin.problem(repositoryKey,
			"missing: set it as shown in docs/operate/backup.md; the backups of backup.run are listed by their own tool")
	}
	location, all, err := from.List(ctx, own)
	if err != nil {
		return BackupList{}, err
	}
	return BackupList{Location: location.String(), Archives: describeArchives(all, own)}, nil
}

// describeArchives converts a catalog. It marks the archive with the name own as the current one.
func describeArchives(all repository.Catalog, own string) []BackupArchive {
	list := []BackupArchive{}
	for _, a := range all {
		out := BackupArchive{Name: a.Name, Current: a.Name == own, Periods: []RestorePeriod{}, Backups: []StoredBackup{}}
		if a.Err != nil {
			out.Problem = a.Err.Error()
		}
		for _, p := range a.Periods() {
			out.Periods = append(out.Periods, RestorePeriod{p.From.UTC(), p.To.UTC()})
		}
		for _, p := range all.Overlaps(a, own) {
			out.Overlaps = append(out.Overlaps, RestorePeriod{p.From.UTC(), p.To.UTC()})
		}
		for _, b := range a.Backups {
			out.Backups = append(out.Backups, StoredBackup{b.Label, b.Full, b.End.UTC(), b.Size, b.Abandoned, b.Damaged, b.Omitted, b.Incomplete})
		}
		list = append(list, out)
	}
	return list
}
