// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestNewDataMarkerIsNotTrustedAlone covers a stale new-data marker. The marker may reappear after
// a machine crash, or remain because the server was started manually. Data that clients may have
// written to must still not be treated as disposable.
func TestNewDataMarkerIsNotTrustedAlone(t *testing.T) {
	needPostgres(t)
	for name, how := range map[string]ha.StopMode{"stopped in order": ha.StopFast, "killed": ha.StopKill} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			base := tempDir(t)
			m, primary := newMember(t, base, "m1"), newCopy(t, base, "m2")
			primary.start(ctx, t)
			testkit.Must(t, m.engine.Init(ctx))
			marker := filepath.Join(m.cfg.DataDir+".run", "unserved")
			text, err := os.ReadFile(marker)
			testkit.Must(t, err)
			m.start(ctx, t)
			if _, err := os.Lstat(marker); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the marker of a server that serves: %v", err)
			}
			testkit.Must(t, os.WriteFile(marker, text, 0o600))
			if o := m.observe(ctx, t); o.Unserved {
				t.Errorf("while it serves: %+v", o)
			}
			testkit.Must(t, m.engine.Stop(ctx, how))
			if o := m.observe(ctx, t); o.Unserved {
				t.Errorf("stopped: %+v; want data that has been served", o)
			}
			// After recovery as a standby, data that crashed before its first checkpoint would look
			// new, so the marker is removed first.
			testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			if o := m.observe(ctx, t); o.Unserved {
				t.Errorf("recovered: %+v; want data that has been served", o)
			}
			if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); !errors.Is(err, postgres.ErrForeignData) {
				t.Errorf("rejoin of data that was served: %v", err)
			}
			for _, rubbish := range []string{"", "{", "{}", `{"systemId":"1","checkpoint":"x"}`} {
				testkit.Must(t, os.WriteFile(marker, []byte(rubbish), 0o600))
				if o := m.observe(ctx, t); o.Unserved || o.Problem != "" {
					t.Errorf("marker %q: %+v; want data that has been served, and no problem", rubbish, o)
				}
			}
		})
	}
}

// TestInterruptedInit covers a manager that was killed during initialization. Init and Rejoin must
// treat the remaining files as an empty data directory.
func TestInterruptedInit(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary := newCopy(t, base, "m2")
	primary.start(ctx, t)
	for name, do := range map[string]func(*member) error{
		"init":   func(m *member) error { return m.engine.Init(ctx) },
		"rejoin": func(m *member) error { return m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}) },
	} {
		t.Run(name, func(t *testing.T) {
			m := newMember(t, tempDir(t), "m1")
			short, cancel := context.WithCancel(ctx)
			done := make(chan error, 1)
			go func() { done <- m.engine.Init(short) }()
			saved := filepath.Join(m.cfg.DataDir+".run", "incomplete")
			eventually(ctx, t, func() bool {
				_, err := os.Stat(filepath.Join(m.cfg.DataDir, "PG_VERSION"))
				return err == nil
			})
			mark, err := os.ReadFile(saved)
			testkit.Must(t, err)
			if o := m.observe(ctx, t); o.Data != ha.DataNone { // a server that initdb started may still be running
				t.Errorf("being made: %+v; want o.Data = DataNone", o)
			}
			cancel()
			if err := <-done; !ha.Uncertain(err) {
				t.Errorf("interrupted: %v; want an uncertain outcome", err)
			}
			// Create the files that a killed manager would leave behind.
			testkit.Must(t, os.MkdirAll(filepath.Join(m.cfg.DataDir, "global"), 0o700))
			testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "PG_VERSION"), []byte("15\n"), 0o600))
			testkit.Must(t, os.WriteFile(saved, mark, 0o600))
			if o := m.observe(ctx, t); o.Data != ha.DataNone || o.Running {
				t.Errorf("half made: %+v", o)
			}
			if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); !errors.Is(err, ha.ErrNeedsRejoin) {
				t.Errorf("start of half a database: %v", err)
			}
			testkit.Must(t, do(m))
			if o := m.observe(ctx, t); o.Data != ha.DataPresent || o.Unserved != (name == "init") {
				t.Errorf("afterwards: %+v; want data, which is unserved only after Init", o)
			}
		})
	}
}
