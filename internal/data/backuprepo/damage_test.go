// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backuprepo_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/data/backuprepo"
)

func TestRestorePrefersAnIntactBackup(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	for name, c := range map[string]struct {
		intact backuprepo.Backup
		target backuprepo.Target
		want   string
	}{
		"to the end":           {backuprepo.Backup{Until: at(90)}, backuprepo.Target{}, "intact"},
		"to a time":            {backuprepo.Backup{Until: at(90)}, backuprepo.Target{Time: at(60)}, "intact"},
		"by name":              {backuprepo.Backup{Until: at(90)}, backuprepo.Target{Backup: "damaged"}, "damaged"},
		"across a gap":         {backuprepo.Backup{Until: at(20), Gap: true}, backuprepo.Target{}, "damaged"},
		"to a time beyond one": {backuprepo.Backup{Until: at(20), Gap: true}, backuprepo.Target{Time: at(60)}, "damaged"},
		"other parameters":     {backuprepo.Backup{Until: at(90), Note: backuprepo.Note{Digest: "old"}}, backuprepo.Target{}, "damaged"},
	} {
		c.intact.Label, c.intact.End = "intact", at(10)
		damaged := backuprepo.Backup{Label: "damaged", End: at(50), Until: at(90), Damaged: true}
		_, got, err := backuprepo.Catalog{{Name: "7", Backups: []backuprepo.Backup{c.intact, damaged}}}.Choose(c.target)
		if err != nil || got.Label != c.want {
			t.Errorf("%s: Choose = %q, %v, want %q", name, got.Label, err, c.want)
		}
	}
}
