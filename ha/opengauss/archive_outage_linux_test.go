// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestCleanStopWithAHangingArchive(t *testing.T) {
	p := newArchivingPair(t, `test -n "$HOME" && touch $DIR/wal/called && sleep 120; true`, "DIR/wal/%f")
	testkit.Must(p.t, os.WriteFile(p.dir+"/open", nil, 0o644))
	p.fill(p.cluster[0], "first") // the simulated server does not archive its first segment
	segment := p.fill(p.cluster[0], "row")
	await(t, "the archive command", func() bool {
		_, err := os.Stat(p.dir + "/wal/called")
		return err == nil
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	testkit.Must(p.t, p.cluster[0].engine.Stop(ctx, ha.StopFast))
	p.awaitStatus(p.cluster[0], segment, ".ready")
}

func TestRehearsalReportsAnUnusableRunDirectory(t *testing.T) {
	p := newArchivingPair(t, "true", "DIR/wal/%f")
	m := p.cluster[1]
	obstacle := m.cfg.DataDir + ".run/pgsql_tmp.rehearsal"
	testkit.Must(p.t, os.MkdirAll(obstacle+"/entry", 0o700))
	if _, raised := m.engine.Rehearse(t.Context(), nil).Get(readiness.RejoinBlocked); !raised {
		t.Error("Rehearse does not report that it cannot write to the run directory")
	}
	testkit.Must(p.t, os.RemoveAll(obstacle))
	if found := m.engine.Rehearse(t.Context(), nil); !found.IsZero() {
		t.Errorf("Rehearse of a healthy member = %v, want no warnings", found.List())
	}
}
