// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
)

func TestMemberKeepsTheLatestBackupResults(t *testing.T) {
	results := func(last, verified, failed int64) ha.Backups {
		return ha.Backups{Last: last, Verified: ha.VerifiedBackup{At: verified}, Failed: ha.BackupFailure{At: failed}}
	}
	for name, c := range map[string]struct{ own, others, want ha.Backups }{
		"no results of its own":      {results(0, 0, 0), results(1, 2, 3), results(1, 2, 3)},
		"newer results":              {results(4, 5, 6), results(1, 2, 3), results(4, 5, 6)},
		"success after a failure":    {results(1, 0, 2), results(1, 3, 0), results(1, 3, 0)},
		"clock that is ahead":        {results(1, 2, 0), results(101, 102, 103), results(1, 2, 0)},
		"own clock that was ahead":   {results(1e15, 1e15, 0), results(1, 0, 3), results(1, 0, 3)},
		"the place of a later one":   {ha.Backups{Last: 1, Stored: "a"}, ha.Backups{Last: 2, Stored: "b"}, ha.Backups{Last: 2, Stored: "b"}},
		"a backup of an old manager": {ha.Backups{Last: 1, Stored: "a"}, results(2, 0, 0), results(2, 0, 0)},
		"a copy of an old manager":   {ha.Backups{Last: 1, Stored: "a"}, results(1, 0, 0), ha.Backups{Last: 1, Stored: "a"}},
		"its own file is old":        {results(1, 0, 0), ha.Backups{Last: 1, Stored: "a"}, ha.Backups{Last: 1, Stored: "a"}},
		"end of a restore":           {ha.Backups{}, ha.Backups{Restored: ha.RestoreEnd{LSN: 1}}, ha.Backups{}},
	} {
		if got := backup.NewerResults(c.own, c.others, time.Unix(0, 100)); got != c.want {
			t.Errorf("%s: the results are %+v, want %+v", name, got, c.want)
		}
	}
}
