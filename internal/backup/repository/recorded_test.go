// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func TestArchiveIsComparedWithTheRecord(t *testing.T) {
	s, taken := setupIn(t, ""), time.Unix(1000, 0)
	elsewhere := setupIn(t, "")
	earlier := repository.Backup{Label: "A", End: taken.Add(-time.Hour)}
	recorded := repository.Backup{Label: "B", End: taken.Add(-time.Second)}
	later := repository.Backup{Label: "C", End: taken.Add(time.Hour)}
	for name, c := range map[string]struct {
		stored  string
		backups []repository.Backup
		missing bool
	}{
		"the backup is there":    {s.Place("7", "B"), []repository.Backup{earlier, recorded}, false},
		"it has expired":         {s.Place("7", "B"), []repository.Backup{later}, false},
		"an empty mount point":   {s.Place("7", "B"), nil, true},
		"an outdated repository": {s.Place("7", "B"), []repository.Backup{earlier}, true},
		"a new location":         {elsewhere.Place("7", "B"), nil, false},
		"a restored database":    {s.Place("7-20260314-101500", "B"), nil, false},
		"an older record":        {"", nil, false},
	} {
		err := s.CheckRecorded(repository.Archive{Name: "7", Backups: c.backups}, ha.Backups{Last: taken.UnixNano(), Stored: c.stored})
		if (err != nil) != c.missing {
			t.Errorf("%s: CheckRecorded = %v, want an error: %t", name, err, c.missing)
		}
	}
}
