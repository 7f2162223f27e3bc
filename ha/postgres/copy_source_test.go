// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRehearsalPredictsTheCopy compares the rehearsal with pg_basebackup.
func TestRehearsalPredictsTheCopy(t *testing.T) {
	ctx, primary, standby := newPair(t)
	unreadable := func(path string) error { return os.WriteFile(path, []byte("x"), 0) }
	readable := func(path string) error { return os.WriteFile(path, nil, 0o644) }
	link := func(path string) error { return os.Symlink("/dev/null", path) }
	for _, test := range []struct {
		names  []string
		create func(path string) error
		fails  bool
	}{
		{[]string{"notes"}, unreadable, true},
		{[]string{strings.Repeat("n", 100)}, readable, true},
		{[]string{"base/1/99999"}, link, true},
		{[]string{"pg_wal/notes", "pg_stat_tmp/notes", "base/pgsql_tmp1"}, unreadable, false},
		{[]string{strings.Repeat("n", 99)}, readable, false},
		{[]string{"link"}, link, false},
	} {
		for _, name := range test.names {
			testkit.Must(t, test.create(filepath.Join(primary.cfg.DataDir, name)))
		}
		primary.replaceEngine() // its first rehearsal checks all files
		w, predicted := primary.engine.Rehearse(ctx, nil).Get(readiness.CopyBlocked)
		err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true})
		if predicted != test.fails || (err != nil) != test.fails {
			t.Errorf("%v: the rehearsal reports %q, and the copy %v; want a failure of both: %t", test.names, w.Text, err, test.fails)
		}
		for _, name := range test.names {
			testkit.Must(t, os.Remove(filepath.Join(primary.cfg.DataDir, name)))
		}
	}
}
