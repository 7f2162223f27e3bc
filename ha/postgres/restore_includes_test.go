// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRestoreIgnoresIncludedSettings restores a backup whose configuration names the source's data directory and a target.
func TestRestoreIgnoresIncludedSettings(t *testing.T) {
	p := newArchivingPair(t, "")
	p.primary.fill(p.ctx, t, "own", 1)
	eventually(p.ctx, t, func() bool { return len(p.primary.waiting(t)) == 0 })
	main := filepath.Join(p.backup, "postgresql.conf")
	text, err := os.ReadFile(main)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(main, append([]byte("include 'paths.conf'\n"), text...), 0o600))
	testkit.Must(t, os.WriteFile(filepath.Join(p.backup, "paths.conf"), []byte("recovery_target = 'immediate'\ndata_directory = '"+p.primary.cfg.DataDir+"'\n"), 0o644))

	m := newMember(t, p.base, "r1")
	m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-a", p.backup + "/.", "."}}
	p.archive.use(m, true)
	testkit.Must(t, m.engine.Init(p.ctx))
	m.start(p.ctx, t)
	m.has(p.ctx, t, "own0")
	if got := m.ask(p.ctx, t, "SHOW data_directory"); got != m.cfg.DataDir {
		t.Errorf("the restored server uses %s, want %s", got, m.cfg.DataDir)
	}
}

func TestStandbyIgnoresALeftoverRecoveryTarget(t *testing.T) {
	ctx, primary, standby := newPair(t)
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	main := filepath.Join(standby.cfg.DataDir, "postgresql.conf")
	text, err := os.ReadFile(main)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(main, append([]byte("recovery_target_time = '2020-01-01 00:00+00'\n"), text...), 0o600))
	testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	testkit.Must(t, primary.Write(ctx, "after the target"))
	standby.has(ctx, t, "after the target")
}

func TestRestoreWithHardLinksKeepsTheBackup(t *testing.T) {
	p := newArchivingPair(t, "")
	p.primary.fill(p.ctx, t, "row", 1)
	eventually(p.ctx, t, func() bool { return len(p.primary.waiting(t)) == 0 })
	testkit.Must(t, exec.Command("cp", "-a", p.backup, p.backup+".before").Run())
	m := newMember(t, p.base, "r")
	m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-al", p.backup + "/.", "."}}
	p.archive.use(m, true)
	testkit.Must(t, m.engine.Init(p.ctx))
	m.start(p.ctx, t)
	m.has(p.ctx, t, "row0")
	if out, err := exec.Command("diff", "-rq", p.backup, p.backup+".before").CombinedOutput(); err != nil {
		t.Errorf("the restore has changed the backup: %v\n%s", err, out)
	}
}
