// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// commitRows commits n rows, each in a transaction of its own.
func (m *member) commitRows(ctx context.Context, t testing.TB, prefix string, n int) {
	t.Helper()
	statements := make([]string, n)
	for i := range statements {
		statements[i] = fmt.Sprintf("INSERT INTO rows VALUES ('%s%d')", prefix, i)
	}
	m.exec(ctx, t, statements...)
}

// zeroWAL overwrites 4 kB of a member's WAL.
func (m *member) zeroWAL(t testing.TB, timeline uint32, at ha.LSN) {
	t.Helper()
	const segment = 1 << 20
	name := fmt.Sprintf("%08X%08X%08X", timeline, uint64(at)>>32, uint32(at)/segment)
	f, err := os.OpenFile(filepath.Join(m.cfg.DataDir, "pg_wal", name), os.O_WRONLY, 0)
	testkit.Must(t, err)
	_, err = f.WriteAt(make([]byte, min(4096, segment-at%segment)), int64(at%segment))
	testkit.Must(t, errors.Join(err, f.Close()))
}

// blockReplay blocks a standby's replay with a read query, as a long-running report would. The
// standby then confirms WAL without applying it. A promotion terminates the query.
func (m *member) blockReplay(ctx context.Context, t testing.TB, primary *member) {
	t.Helper()
	primary.exec(ctx, t, "CREATE TABLE report ()")
	end := primary.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Applied >= end })
	reader, err := m.connect(ctx)
	testkit.Must(t, err)
	t.Cleanup(func() { reader.Close(context.Background()) })
	_, err = reader.Exec(ctx, "BEGIN; SELECT FROM report")
	testkit.Must(t, err)
	// Recovery reads ahead, so add filler WAL to keep it away from the part that the test damages.
	primary.exec(ctx, t, "DROP TABLE report", "CREATE TABLE filler AS SELECT repeat('x', 1000) FROM generate_series(1, 700)")
}

// crashWith kills a server and stops its manager before the manager can restart the server.
func (m *member) crashWith(ctx context.Context, t testing.TB, node *ha.Node) {
	t.Helper()
	testkit.Must(t, m.Freeze())
	expired, cancel := context.WithCancel(ctx)
	cancel()
	_ = node.Close(expired) // returns an error because the shutdown was cut short
	testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
}

// TestStandbyWithDamagedWALIsNotPromoted covers the case in which the standby that would win the
// election has confirmed WAL that it cannot replay. The other standby must take over with all
// acknowledged rows, even though the former primary stays down.
func TestStandbyWithDamagedWALIsNotPromoted(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	admin := ha.NewAdmin(store, "c1", "test")
	set := ha.Settings{TTL: 5 * time.Second, Durability: ha.Durability{K: 1, Quorum: true}}
	old, damaged, intact := newCopy(t, base, "m1"), newMember(t, base, "m2"), newMember(t, base, "m3")
	node, err := ha.Start(ctx, ha.Config{Cluster: "c1", Name: "m1", Address: old.Upstream().Address, Engine: old.engine, Store: store, Settings: set})
	testkit.Must(t, err)
	damaged.manageWith(ctx, t, store, set)
	intact.manageWith(ctx, t, store, set)
	status := func() ha.ClusterStatus {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s
	}
	eventually(ctx, t, func() bool {
		return status().Reign.Quorum && len(old.observe(ctx, t).Sync.Members) == 2 && damaged.observe(ctx, t).Streaming && intact.observe(ctx, t).Streaming
	})
	damaged.blockReplay(ctx, t, old)
	before := old.observe(ctx, t)
	const rows = 200
	old.commitRows(ctx, t, "acknowledged", rows)
	end := old.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return damaged.observe(ctx, t).LSN >= end && intact.observe(ctx, t).LSN >= end })
	damaged.zeroWAL(t, before.Timeline, before.LSN+8192)
	old.crashWith(ctx, t, node)

	var s ha.ClusterStatus
	eventually(ctx, t, func() bool { s = status(); return s.Primary != "m1" && s.Writable && s.Reign.Promoted })
	primary := map[ha.MemberID]*member{"m2": damaged, "m3": intact}[s.Primary]
	if got := primary.ask(ctx, t, "SELECT count(*)::text FROM rows"); got != fmt.Sprint(rows) {
		t.Fatalf("%s is primary with %s of %d acknowledged rows, and the loss is %v", s.Primary, got, rows, s.Reign.Loss)
	}
	if s.Reign.Loss.Kind != ha.LossSafe || s.Reign.Start < end {
		t.Errorf("want a safe term from %v: %+v", end, s.Reign)
	}
	// The damaged standby receives the WAL again.
	testkit.Must(t, primary.Write(ctx, "after"))
	eventually(ctx, t, func() bool { has, err := damaged.Has(ctx, "after"); return err == nil && has })
}
