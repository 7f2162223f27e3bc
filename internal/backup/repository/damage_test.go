// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/repository"
)

func TestRestorePrefersAnIntactBackup(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	for name, c := range map[string]struct {
		intact repository.Backup
		target repository.Target
		want   string
	}{
		"to the end":           {repository.Backup{Until: at(90)}, repository.Target{}, "intact"},
		"to a time":            {repository.Backup{Until: at(90)}, repository.Target{Time: at(60)}, "intact"},
		"by name":              {repository.Backup{Until: at(90)}, repository.Target{Backup: "damaged"}, "damaged"},
		"across a gap":         {repository.Backup{Until: at(20), Gap: true}, repository.Target{}, "damaged"},
		"to a time beyond one": {repository.Backup{Until: at(20), Gap: true}, repository.Target{Time: at(60)}, "damaged"},
		"other parameters":     {repository.Backup{Until: at(90), Note: repository.Note{Digest: "old"}}, repository.Target{}, "damaged"},
	} {
		c.intact.Label, c.intact.End = "intact", at(10)
		damaged := repository.Backup{Label: "damaged", End: at(50), Until: at(90), Damaged: true}
		_, got, err := repository.Catalog{{Name: "7", Backups: []repository.Backup{c.intact, damaged}}}.Choose(c.target)
		if err != nil || got.Label != c.want {
			t.Errorf("%s: Choose = %q, %v, want %q", name, got.Label, err, c.want)
		}
	}
}
