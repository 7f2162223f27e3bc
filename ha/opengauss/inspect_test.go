// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// TestInspection verifies that the observation reports the archive queue and shows when transactions
// are read-only by default.
func TestInspection(t *testing.T) {
	ctx, m := t.Context(), newMembers(t, 2)[0]
	if m.cfg.Parameters == nil {
		m.cfg.Parameters = map[string]string{}
	}
	m.cfg.Parameters["default_transaction_read_only"], m.cfg.Parameters["archive_mode"] = "on", "on"
	m.engine = m.newEngine()
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	queue := filepath.Join(m.cfg.DataDir, "pg_xlog", "archive_status")
	if err := os.MkdirAll(queue, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(queue, "000000010000000000000001.ready"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); ; <-time.After(100 * time.Millisecond) {
		o, err := m.engine.Observe(ctx)
		if err == nil && o.WritesRefused != "" && o.Backlog.ArchiveFiles > 0 {
			if _, err := release.Parse(o.ServerVersion); err != nil || !o.Usage.Archiving {
				t.Errorf("version %q, usage %+v: %v", o.ServerVersion, o.Usage, err)
			}
			return
		}
		if time.Now().After(end) {
			t.Fatalf("Observe after a minute = %+v, %v; want refused writes and an archive backlog", o, err)
		}
	}
}

func TestSessionOfCMIsReported(t *testing.T) {
	ctx, m := t.Context(), newMembers(t, 2)[0]
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	conn, err := m.connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, "SET application_name = 'cm_agent'"); err != nil {
		t.Fatal(err)
	}
	m.observeUntil(t, "CM is reported", func(o ha.Observation) bool { return o.OtherManager == "CM" })
	conn.Close(ctx)
	m.observeUntil(t, "CM is no longer reported", func(o ha.Observation) bool { return o.OtherManager == "" })
}
