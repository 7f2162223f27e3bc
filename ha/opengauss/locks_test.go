// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestLocksKeepToolsOut verifies that gs_guc and gs_ctl respect the engine's locks.
func TestLocksKeepToolsOut(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx, tool := t.Context(), m.engine.Tool()
	path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
	err := conf.Edit(ctx, path, func(f *conf.File) error {
		if r, err := tool.GucSet(ctx, false, opengauss.Guc{Name: "wal_keep_segments", Value: "32"}); err == nil {
			t.Errorf("gs_guc has written a file that is locked: %+v", r)
		}
		return f.Set("checkpoint_timeout", "7min")
	})
	if err != nil {
		t.Error(err)
	}
	lock, err := opengauss.LockCtl(m.cfg.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := tool.Start(ctx, ha.RoleStandby, limit); !errors.Is(err, opengauss.ErrBusy) {
		t.Errorf("gs_ctl under our lock: %v", err)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestChangesBesideGsGuc verifies that no change is lost when the engine and gs_guc edit the file
// concurrently.
func TestChangesBesideGsGuc(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx, tool := t.Context(), m.engine.Tool()
	path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
	const times = 6
	theirs := []string{"wal_keep_segments", "checkpoint_segments"}
	done := make(chan error, 1)
	go func() {
		for n := range times {
			err := opengauss.ErrBusy
			for errors.Is(err, opengauss.ErrBusy) { // gs_guc gives up after three attempts
				_, err = tool.GucSet(ctx, false, opengauss.Guc{Name: theirs[n%len(theirs)], Value: strconv.Itoa(100 + n)})
			}
			if err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	ours := 0
	for running := true; running; ours++ {
		select {
		case err := <-done:
			if err != nil {
				t.Fatal(err)
			}
			running = false
		case <-tick.C:
		}
		err := conf.Edit(ctx, path, func(f *conf.File) error {
			if s, ok := f.Get("checkpoint_timeout"); ours > 0 && (!ok || s.Value != strconv.Itoa(100+ours-1)) {
				t.Errorf("change %d of ours is lost: %+v", ours-1, s)
			}
			return f.Set("checkpoint_timeout", strconv.Itoa(100+ours))
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	f, err := conf.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range theirs {
		if s, ok := f.Get(name); !ok || s.Value != strconv.Itoa(100+times-len(theirs)+i) {
			t.Errorf("gs_guc's change of %s is lost: %+v", name, s)
		}
	}
	t.Logf("%d changes of ours beside %d of gs_guc", ours, times)
}
