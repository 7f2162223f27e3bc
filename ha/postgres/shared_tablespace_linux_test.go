// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSharedTablespaceIsReportedAndKept covers a clone on the same host, all of whose files have the member's names.
func TestSharedTablespaceIsReportedAndKept(t *testing.T) {
	ctx, primary := newPrimary(t)
	m, _ := otherInstance(ctx, t)
	clone := newMember(t, tempDir(t), "clone")
	testkit.Must(t, exec.Command("cp", "-a", m.cfg.DataDir, clone.cfg.DataDir).Run())
	m.start(ctx, t)
	testkit.Must(t, clone.command(ctx, t, "pg_ctl", "start", "-D", clone.cfg.DataDir, "-l", clone.cfg.DataDir+"/log", "-o", "-c listen_addresses= -k "+clone.cfg.DataDir).Run())
	alarmed := func() bool {
		w, _ := m.observe(ctx, t).Warnings.Get("tablespace-shared")
		return strings.Contains(w.Text, clone.cfg.DataDir)
	}
	eventually(ctx, t, alarmed)

	testkit.Must(t, clone.command(ctx, t, "pg_ctl", "stop", "-D", clone.cfg.DataDir).Run())
	m.replaceEngine()
	eventually(ctx, t, alarmed)
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}
	if err := m.engine.Rejoin(ctx, spec); !errors.Is(err, postgres.ErrForeignData) {
		t.Fatalf("a copy beside the stopped clone: %v, want %v", err, postgres.ErrForeignData)
	}
	m.wantAnswer(ctx, t, "SELECT count(*)::text FROM big", "1000")

	testkit.Must(t, os.RemoveAll(clone.cfg.DataDir))
	eventually(ctx, t, func() bool { return !alarmed() })
	testkit.Must(t, m.engine.Rejoin(ctx, spec))
}
