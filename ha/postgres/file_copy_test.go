// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// cloneByFiles returns the command that creates a database by copying the files of template1.
func cloneByFiles() string {
	if release() < 15 {
		return "CREATE DATABASE clone"
	}
	return "CREATE DATABASE clone STRATEGY FILE_COPY"
}

// dueCheck returns the record of the last operation that needs a data check, or "".
func (m *member) dueCheck() string {
	text, _ := os.ReadFile(filepath.Join(m.cfg.DataDir+".run", "data-changed.json"))
	return string(text)
}

func TestRewindAcrossAFileCopyBecomesAFullCopy(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	for command, want := range map[string]string{"SELECT 1": `"rewind"`, cloneByFiles(): `"copy"`} {
		ctx := testContext(t)
		old, next := divergedBy(ctx, t, 2)
		next.exec(ctx, t, command)
		must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
		if old.streams(ctx, t); !strings.Contains(old.dueCheck(), want) {
			t.Errorf("after %s, the rejoin recorded %s, want the operation %s", command, old.dueCheck(), want)
		}
	}
}

func TestStandbyThatRepeatsAFileCopyChecksItsData(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	for i, command := range []string{"SELECT 1", cloneByFiles()} {
		// Dropping a table advances the standby's minimum recovery point.
		primary.exec(ctx, t, command, "CREATE TABLE gone ()", "DROP TABLE gone")
		end := primary.observe(ctx, t).LSN
		eventually(ctx, t, func() bool { return standby.observe(ctx, t).Applied >= end })
		must(t, standby.engine.Stop(ctx, ha.StopKill))
		must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
		if due := strings.Contains(standby.dueCheck(), "crash recovery"); due != (i == 1) {
			t.Errorf("after %s and a crash, the standby recorded %q", command, standby.dueCheck())
		}
	}
}
