// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func hasWarning(o ha.Observation, code ha.AlarmCode, part string) bool {
	w, ok := o.Warnings.Get(code)
	return ok && strings.Contains(w.Text, part)
}

// TestReadOnlyDefaultRefusesWrites verifies that writes count as rejected if the read-only default
// applies to the whole server or to all application databases. A default that affects only one of
// several databases does not count.
func TestReadOnlyDefaultRefusesWrites(t *testing.T) {
	ctx, m := newPrimary(t)
	for _, step := range []struct {
		statements []string
		refused    bool
	}{
		{[]string{"ALTER SYSTEM SET default_transaction_read_only = on"}, true},
		{[]string{"ALTER SYSTEM RESET default_transaction_read_only"}, false},
		{[]string{"CREATE DATABASE a", "ALTER DATABASE a SET default_transaction_read_only = 'true'"}, true},
		{[]string{"CREATE DATABASE b"}, false},
		{[]string{"ALTER ROLE ALL SET default_transaction_read_only = on"}, true},
		{[]string{"ALTER ROLE ALL RESET default_transaction_read_only"}, false},
	} {
		t.Log(step.statements)
		m.exec(ctx, t, slices.Concat([]string{"SET default_transaction_read_only = off"}, step.statements, []string{"SELECT pg_reload_conf()"})...)
		eventually(ctx, t, func() bool {
			return strings.Contains(m.observe(ctx, t).WritesRefused, "default_transaction_read_only") == step.refused
		})
	}
}

func TestWaitingCommitIsObserved(t *testing.T) {
	ctx, m := newPrimary(t)
	testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	soon, cancel := context.WithTimeout(ctx, time.Minute)
	done := make(chan error)
	go func() { done <- m.Write(soon, "waits") }()
	eventually(ctx, t, func() bool { return m.observe(ctx, t).WaitingCommit != "" })
	testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{}))
	testkit.Must(t, <-done)
	cancel()
	eventually(ctx, t, func() bool { return m.observe(ctx, t).WaitingCommit == "" })
}

// TestArchiveAndSlotWarnings verifies that the archive and slot warnings include their backlog, and
// are cleared once the cause is fixed.
func TestArchiveAndSlotWarnings(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	works := filepath.Join(base, "archive-works")
	m := newCopy(t, base, "m1")
	m.cfg.Parameters = map[string]string{"archive_mode": "on", "archive_command": "test -e " + works, "min_wal_size": "2MB", "max_wal_size": "2MB"}
	testkit.Must(t, m.engine.Close())
	m.replaceEngine()
	m.start(ctx, t)
	m.ask(ctx, t, "SELECT pg_create_physical_replication_slot('forgotten', true)::text")
	switchWAL := func() {
		m.ask(ctx, t, "SELECT pg_logical_emit_message(true, 'test', '')::text")
		m.ask(ctx, t, "SELECT pg_switch_wal()::text")
	}
	for range 4 { // the test servers have segments of 1 MiB
		switchWAL()
	}
	eventually(ctx, t, func() bool {
		o := m.observe(ctx, t)
		return hasWarning(o, ha.AlarmArchiveFailing, "fails") && o.Backlog.ArchiveFiles >= 4 &&
			hasWarning(o, ha.AlarmSlotRetention, "forgotten (inactive") && o.Backlog.SlotBytes > 2*ha.MiB && o.Problem == ""
	})
	o := m.observe(ctx, t)
	if u := o.Usage; !u.Archiving || u.InactiveSlots != 1 || u.OldestSlot != "forgotten" || u.Connections == 0 {
		t.Errorf("usage: %+v; want archiving, connections, and the inactive slot forgotten", u)
	}
	if want := m.ask(ctx, t, "SELECT split_part(version(), ' ', 2)"); o.ServerVersion != want {
		t.Errorf("version %q, want %q", o.ServerVersion, want)
	}
	testkit.Must(t, os.WriteFile(works, nil, 0o644))
	m.ask(ctx, t, "SELECT pg_drop_replication_slot('forgotten')::text")
	switchWAL() // wakes the archiver
	eventually(ctx, t, func() bool {
		o := m.observe(ctx, t)
		return !hasWarning(o, ha.AlarmArchiveFailing, "") && !hasWarning(o, ha.AlarmSlotRetention, "") && o.Backlog == ha.WALBacklog{}
	})
}
