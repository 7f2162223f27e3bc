// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// checkFates fails if the server or its tools have created an entry whose fate is not stated.
func (m *member) checkFates(t *testing.T, own map[string]string) {
	t.Helper()
	c, err := conf.Load(m.path("postgresql.conf"))
	noError(t, err)
	entries, err := os.ReadDir(m.cfg.DataDir)
	noError(t, err)
	dir := gsdata.Dir{DataDir: m.cfg.DataDir}
	for _, entry := range entries {
		if _, ours := own[entry.Name()]; !ours && dir.FateOf(entry.Name(), c.Effective()) == gsdata.Unknown {
			t.Errorf("the data directory of %s has %s, whose fate is not stated in package gsdata", m.cfg.Member, entry.Name())
		}
	}
}

// TestEachEntryHasItsFate rewinds and then copies a former primary that has files of its own, with the features on that
// create further entries.
func TestEachEntryHasItsFate(t *testing.T) {
	c, ctx := realMembers(t, 2, map[string]string{
		"enable_cbm_tracking": "on", "enable_asp": "on", "asp_flush_mode": "all", "track_stmt_stat_level": "L1,L1", "enable_stmt_track": "on",
		"plog_merge_age": "100", "wal_level": "logical", "max_prepared_transactions": "5",
	}), t.Context()
	old, next := c[0], c[1]
	c.pair(t)
	noError(t, old.execute(ctx, "CREATE TABLESPACE near RELATIVE LOCATION 'near'", "CREATE DATABASE second", "DROP DATABASE second",
		"SELECT pg_start_backup('label', true)", "SELECT pg_stop_backup()", "CHECKPOINT"))
	old.awaitObservation(t, "a standby with all WAL", func(o ha.Observation) bool { return len(o.Receivers) == 1 && o.Receivers[0].Applied >= o.LSN })
	data, err := os.Stat(old.cfg.DataDir)
	noError(t, err)
	own := map[string]string{"notes.txt": "notes.txt", "scripts": "scripts/run.sh", "gs_profile": "gs_profile/old.prf", "server.crt": "server.crt"}
	for top, name := range own {
		noError(t, os.MkdirAll(filepath.Dir(old.path(name)), 0o700), os.WriteFile(old.path(name), []byte("only copy"), 0o600))
		noError(t, os.Chown(old.path(top), ownerOf(data).UID, ownerOf(data).GID), os.Chown(old.path(name), ownerOf(data).UID, ownerOf(data).GID))
	}
	noError(t, next.engine.Stop(ctx, ha.StopFast), old.Write(ctx, "lost"), old.engine.Stop(ctx, ha.StopKill))
	noError(t, next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}), next.Write(ctx, "kept"))
	old.checkFates(t, own)

	for _, spec := range []ha.RejoinSpec{{Upstream: next.Upstream(), NoCopy: true}, {Upstream: next.Upstream(), Copy: true}} {
		noError(t, old.engine.Rejoin(ctx, spec))
		old.streams(t)
		for _, name := range own {
			if text, err := os.ReadFile(old.path(name)); string(text) != "only copy" {
				t.Errorf("after %+v, %s has %q, %v; want it unchanged", spec, name, text, err)
			}
		}
		old.checkFates(t, own)
		next.checkFates(t, nil)
	}
	if aside, _ := filepath.Glob(old.cfg.DataDir + ".run/replaced-files-*/*"); len(aside) > 0 {
		t.Errorf("%v were set aside, want them in the data directory", aside)
	}
}
