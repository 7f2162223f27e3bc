// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestNewDataMarkerIsNotTrustedAlone verifies that a stale marker file does not let the
// engine discard a database that clients could have used. The marker can reappear if the machine
// crashes before its removal is durable, or remain if the server is started manually.
func TestNewDataMarkerIsNotTrustedAlone(t *testing.T) {
	for name, how := range map[string]ha.StopMode{"stopped in order": ha.StopFast, "killed": ha.StopKill} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			c := newMembers(t, 2)
			m := c[1]
			marker := filepath.Join(m.cfg.DataDir+".run", "unserved")
			served := func(when string) {
				t.Helper()
				if o, err := m.engine.Observe(ctx); err != nil || o.Unserved {
					t.Errorf("%s: Observe = %+v, %v; want Unserved to be false", when, o, err)
				}
			}
			testkit.Must(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
			testkit.Must(t, errors.Join(m.Wipe(), m.engine.Init(ctx)))
			text, err := os.ReadFile(marker)
			testkit.Must(t, err)
			testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
			if _, err := os.Lstat(marker); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the marker of a server that serves: %v", err)
			}
			testkit.Must(t, os.WriteFile(marker, text, 0o600))
			served("while it serves")
			conn, err := m.connect(ctx)
			testkit.Must(t, err)
			_, err = conn.Exec(ctx, "CREATE TABLE rows (key text PRIMARY KEY)")
			testkit.Must(t, errors.Join(err, conn.Close(ctx)))
			testkit.Must(t, m.engine.Stop(ctx, how))
			served("stopped")
			// If a server was killed before its first checkpoint, its data looks new after recovery
			// as a standby. The engine must therefore remove the marker before it starts the
			// server.
			testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			served("recovered")
			if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}); !errors.Is(err, opengauss.ErrForeignData) {
				t.Errorf("rejoin of data that was served: %v", err)
			}
			testkit.Must(t, m.engine.Detach(ctx))
			for _, rubbish := range []string{"", "{", "{}", `{"systemId":"x"}`, `{"systemId":"1","checkpoint":"x"}`} {
				testkit.Must(t, os.WriteFile(marker, []byte(rubbish), 0o600))
				served("marker " + rubbish)
			}
		})
	}
}

// TestInterruptedInit verifies that Init and Rejoin treat a partially created database, left by a
// killed manager, like an empty directory.
func TestInterruptedInit(t *testing.T) {
	ctx := t.Context()
	c := newMembers(t, 2)
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	m := c[1]
	for name, do := range map[string]func() error{
		"init":   func() error { return m.engine.Init(ctx) },
		"rejoin": func() error { return m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()}) },
	} {
		t.Run(name, func(t *testing.T) {
			err := errors.Join(m.engine.Stop(ctx, ha.StopKill), m.Wipe(), m.engine.Init(ctx),
				os.WriteFile(filepath.Join(m.cfg.DataDir+".run", "incomplete"), []byte("initialisation\n"), 0o600),
				os.RemoveAll(filepath.Join(m.cfg.DataDir, "pg_xlog")))
			if err != nil {
				t.Fatal(err)
			}
			if o, err := m.engine.Observe(ctx); err != nil || o.Data != ha.DataNone || o.Unserved {
				t.Errorf("half made: %+v, %v", o, err)
			}
			if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); !errors.Is(err, ha.ErrNeedsRejoin) {
				t.Errorf("start of half a database: %v", err)
			}
			if err := do(); err != nil {
				t.Fatal(err)
			}
			if o, err := m.engine.Observe(ctx); err != nil || o.Data != ha.DataPresent || o.Unserved != (name == "init") {
				t.Errorf("afterwards: %+v, %v; want data, which is unserved only after Init", o, err)
			}
		})
	}
}

// replaceByFile replaces a directory, if it exists, with an empty file.
func replaceByFile(dir string) error {
	return errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600))
}

// TestCopyOverDataThatDoesNotStart damages a member's data so that its server cannot start and
// compare system identifiers with the upstream. The engine may replace the data only if the
// identifiers were found to match earlier.
func TestCopyOverDataThatDoesNotStart(t *testing.T) {
	ctx := t.Context()
	c := newMembers(t, 2)
	c.pair(t)
	system := filepath.Join(c[1].cfg.DataDir+".run", "system")
	if err := os.Remove(system); err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	later := c[1].newEngine() // this engine did not observe the first connection to the upstream
	await(t, "the database to be known as the upstream's", func() bool {
		_, err := later.Observe(ctx)
		_, serr := os.Stat(system)
		return err == nil && serr == nil
	})
	// This damage prevents a start in any role. A missing or empty segment would not, because a
	// standby fetches it from its upstream.
	damage := func() {
		t.Helper()
		err := errors.Join(c[1].engine.Stop(ctx, ha.StopFast), replaceByFile(filepath.Join(c[1].cfg.DataDir, "pg_xlog", "archive_status")))
		if err != nil {
			t.Fatal(err)
		}
	}
	damage()
	up := c[0].Upstream()
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}); err == nil {
		t.Error("damaged data was made to follow")
	}
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}); err != nil {
		t.Fatal(err)
	}
	damage()
	if err := os.WriteFile(system, []byte("4711\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}); err == nil {
		t.Error("data was replaced that may be another database's")
	}
	if o, err := c[1].engine.Observe(ctx); err != nil || o.Data != ha.DataPresent {
		t.Errorf("Observe after the rejected copy = %+v, %v; want DataPresent", o, err)
	}
}
