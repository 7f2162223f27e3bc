// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// TestServerOfAMovedDirectoryIsStopped covers a server whose data directory was moved while the
// server keeps running and accepting writes. The server must be reported as running until it is
// stopped, even after a manager restart. The same applies if the directory cannot be read, as on a
// failed disk.
func TestServerOfAMovedDirectoryIsStopped(t *testing.T) {
	t.Run("nothing is there", func(t *testing.T) { stopsMovedServer(t, false) })
	t.Run("nobody can look there", func(t *testing.T) { stopsMovedServer(t, true) })
}

func stopsMovedServer(t *testing.T, blind bool) {
	c := newMembers(t, 2)
	m, ctx := c[0], t.Context()
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	pid, err := m.pid()
	if err != nil {
		t.Fatal(err)
	}
	away := m.cfg.DataDir + ".old"
	if err := os.Rename(m.cfg.DataDir, away); err != nil {
		t.Fatal(err)
	}
	if blind {
		if err := os.Symlink(m.cfg.DataDir, m.cfg.DataDir); err != nil { // a symlink loop makes every access fail
			t.Fatal(err)
		}
	}
	next := m.newEngine()
	for _, e := range []ha.Engine{m.engine, next} {
		if o, err := e.Observe(ctx); err != nil || !o.Running || o.Answers || o.Role != ha.RolePrimary || o.Problem == "" {
			t.Errorf("moved: %+v, %v; want a running primary that does not respond, and a problem", o, err)
		}
	}
	if err := next.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if postmaster.Alive(pid) {
		t.Error("the server lives")
	}
	if o, err := m.engine.Observe(ctx); err != nil || o.Running {
		t.Errorf("stopped: %+v, %v; want no running server", o, err)
	}
	if blind {
		if err := os.Remove(m.cfg.DataDir); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Rename(away, m.cfg.DataDir); err != nil {
		t.Fatal(err)
	}
}
