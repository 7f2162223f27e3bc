// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestGroupReadsTheFilesOfAPromotion verifies that the files created by a promotion are
// group-readable. They include the placeholder history files for skipped timelines and their
// archive status files.
func TestGroupReadsTheFilesOfAPromotion(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{old, heir} {
		m.openToGroup(t)
		a.use(m, false)
	}
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	old.lose(ctx, t, heir)
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	wal := filepath.Join(heir.cfg.DataDir, "pg_wal")
	eventually(ctx, t, func() bool {
		done, err := filepath.Glob(filepath.Join(wal, "archive_status", "*.history.done"))
		return err == nil && len(done) == 3
	})
	testkit.Must(t, heir.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, heir.engine.Close()) // nothing is being written any more
	heir.replaceEngine()
	for _, dir := range []string{wal, a.dir} {
		testkit.Must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().Perm()&0o040 == 0 {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			return err
		}))
	}
}
