// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestExcessPermissionsAreRemoved covers a volume that is group-writable or world-writable after it
// is mounted again. For example, fsGroup in Kubernetes makes volumes group-writable.
func TestExcessPermissionsAreRemoved(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	core, logs := observer.New(zap.WarnLevel)
	standby.cfg.Logger = zap.New(core)
	for _, m := range []*member{primary, standby} {
		m.speakTLS(t)
		m.replaceEngine()
	}
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	for m, mode := range map[*member]string{primary: "a+rwX", standby: "g+rwX"} {
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		testkit.Must(t, exec.Command("chmod", "-R", mode, m.cfg.DataDir, m.cfg.DataDir+".run").Run())
	}
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	for _, m := range []*member{primary, standby} {
		wantMode(t, m.cfg.DataDir, 0o750)
		wantMode(t, filepath.Join(m.cfg.DataDir, "PG_VERSION"), 0o640)
		wantMode(t, filepath.Join(m.cfg.DataDir, "server.key"), 0o600)
	}
	wantMode(t, standby.cfg.DataDir+".run", 0o750)
	if logs.FilterMessage("restricted file permissions that were too broad").FilterField(zap.String("path", standby.cfg.DataDir)).Len() != 1 {
		t.Errorf("log: %v; want one message about restricted permissions of the data directory", logs.All())
	}
}
