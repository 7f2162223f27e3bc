// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestVolumeThatIsNotMounted covers a data directory that is empty after a reboot because its
// volume is not mounted.
func TestVolumeThatIsNotMounted(t *testing.T) {
	c := newMembers(t, 1)
	m, ctx := c[0], t.Context()
	dir := m.cfg.DataDir
	if err := errors.Join(os.Rename(dir, dir+".image"), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("none", dir, "tmpfs", 0, "size=2g"); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	unmount := sync.OnceValue(func() error { return syscall.Unmount(dir, syscall.MNT_DETACH) })
	defer func() { _ = unmount() }()
	if out, err := exec.Command("cp", "-a", dir+".image/.", dir).CombinedOutput(); err != nil {
		t.Fatalf("cp: %v: %s", err, out)
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(m.engine.Stop(ctx, ha.StopFast), unmount()); err != nil {
		t.Fatal(err)
	}
	if o, err := m.engine.Observe(ctx); err != nil || o.Data != ha.DataUnknown || !strings.Contains(o.Problem, "not mounted") {
		t.Errorf("without its volume: %+v, %v; want o.Data = DataUnknown, the text \"not mounted\" and no error", o, err)
	}
}
