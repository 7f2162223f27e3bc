// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/twophase"
)

// TestRestoreStopsBeforeTwoPhaseCommits has a failover between the backup and the targets.
func TestRestoreStopsBeforeTwoPhaseCommits(t *testing.T) {
	p := newArchivingPair(t, "")
	for _, m := range []*member{p.standby, p.primary} {
		m.exec(p.ctx, t, "ALTER SYSTEM SET max_prepared_transactions = 2")
		testkit.Must(t, m.engine.Stop(p.ctx, ha.StopFast))
	}
	p.primary.start(p.ctx, t)
	testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: p.primary.Upstream()}))
	p.backup = p.primary.backup(p.ctx, t, filepath.Join(p.base, "later"))
	taken := time.Now()
	p.primary.lose(p.ctx, t, p.standby)
	testkit.Must(t, p.standby.engine.Promote(p.ctx, ha.PromoteSpec{}))
	eventually(p.ctx, t, func() bool { return time.Since(taken) > time.Second }) // a backup's time is rounded up
	conn, err := p.standby.connect(p.ctx)
	testkit.Must(t, err)
	defer conn.Close(p.ctx)
	moments := twophase.Write(t, conn, "pg_switch_wal")
	eventually(p.ctx, t, func() bool { return len(p.standby.waiting(t)) == 0 })

	for i, moment := range moments {
		m := newMember(t, p.base, ha.MemberID(fmt.Sprint("r", i)))
		m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-a", p.backup + "/.", "."}, Time: moment.Time}
		p.archive.use(m, true)
		testkit.Must(t, m.engine.Init(p.ctx))
		m.start(p.ctx, t)
		restored, err := m.connect(p.ctx)
		testkit.Must(t, err)
		if got := twophase.Restored(t, restored); got != moment.State {
			t.Errorf("before the %s: the restored database has %q, want %q", moment.Name, got, moment.State)
		}
		testkit.Must(t, restored.Close(p.ctx), m.engine.Stop(p.ctx, ha.StopImmediate))
	}
}
