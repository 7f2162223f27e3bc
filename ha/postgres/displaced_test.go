// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"os/exec"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestCopiedRunDirectoryNamesNoServer(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	m1, m2 := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	m1.start(ctx, t)
	testkit.Must(t, exec.Command("cp", "-aT", m1.cfg.DataDir+".run", m2.cfg.DataDir+".run").Run())
	m2.replaceEngine()
	if o := m2.observe(ctx, t); o.Running {
		t.Errorf("m2 observes %+v, want no running server", o)
	}
	testkit.Must(t, m2.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, m1.Write(ctx, "m1 still runs"))
}
