// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestServerWithoutSyncfs needs programs that were built without syncfs, such as conda-forge's postgresql 15.4.
func TestServerWithoutSyncfs(t *testing.T) {
	programs := os.Getenv("GAUSSKIT_NO_SYNCFS_BIN")
	if programs == "" {
		t.Skip("GAUSSKIT_NO_SYNCFS_BIN is not set")
	}
	ctx, m := testContext(t), newMember(t, tempDir(t), "m1")
	m.cfg.BinDir = filepath.Clean(programs)
	m.replaceEngine()
	testkit.Must(t, m.engine.Init(ctx))
	m.start(ctx, t)
	m.exec(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
	testkit.Must(t, m.Write(ctx, "a"))
	testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
	m.start(ctx, t)
	m.has(ctx, t, "a")
}

func TestServerUsesSyncfsIfItCan(t *testing.T) {
	ctx, m := newPrimary(t)
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease") // absent outside Linux
	const query = "SELECT coalesce((SELECT setting = 'syncfs' OR 'syncfs' <> ALL (enumvals) FROM pg_settings WHERE name = 'recovery_init_sync_method'), true)::text"
	if got := m.ask(ctx, t, query); got != "true" && postgres.KernelFrom(string(kernel), 5, 8) {
		t.Error("recovery_init_sync_method is not syncfs, although the server has it")
	}
}
