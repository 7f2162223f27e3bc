// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"strings"
)

// pgBackRest does not look at a file again after it has written it. If a share is unmounted for a moment, it writes some
// files below the mount point, and succeeds. Its catalog has the total size of each backup's files, so a listing reveals that.

// findIncomplete sets [Backup].Incomplete.
func (p pgBackRest) findIncomplete(ctx context.Context, a *Archive) error {
	if len(a.Backups) == 0 {
		return nil
	}
	entries, err := p.entries(ctx, "backup/"+a.Name)
	if err == nil {
		a.markIncomplete(entries)
	}
	return err
}

// markIncomplete takes the files of all backups. A backup can have more than the catalog counts, such as hard links.
func (a *Archive) markIncomplete(entries map[string]entry) {
	found := map[string]int64{}
	for name, e := range entries {
		if label, file, _ := strings.Cut(name, "/"); !strings.HasPrefix(file, "backup.manifest") {
			found[label] += e.Size
		}
	}
	incomplete := map[string]bool{}
	for i := range a.Backups { // a parent precedes its dependents
		b := &a.Backups[i]
		b.Incomplete = found[b.Label] < b.stored || incomplete[b.parent]
		incomplete[b.Label] = b.Incomplete
	}
}

// checkedLatest returns an archive's last backup, with [Backup].Incomplete.
func (p pgBackRest) checkedLatest(ctx context.Context, archive string) (Backup, error) {
	a, err := readArchive(ctx, p, archive)
	if err == nil {
		err = p.findIncomplete(ctx, &a)
	}
	return a.Latest(), err
}
