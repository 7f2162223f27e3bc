// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestServerWhoseDirectoryMoved renames the data directory of a server, which keeps running and
// accepting writes. The engine must report the server as running until its process exits. This must
// hold after a manager restart, and whatever is now at the old path.
func TestServerWhoseDirectoryMoved(t *testing.T) {
	needPostgres(t)
	for name, place := range map[string]func(*testing.T, string){
		"nothing": func(*testing.T, string) {},
		"empty":   func(t *testing.T, dir string) { testkit.Must(t, os.Mkdir(dir, 0o700)) },
		"old state": func(t *testing.T, dir string) {
			testkit.Must(t, exec.Command("cp", "-a", shared.prepare(t), dir).Run())
		},
	} {
		for _, restarted := range []bool{false, true} {
			t.Run(name+map[bool]string{true: ", new manager"}[restarted], func(t *testing.T) {
				ctx := testContext(t)
				m := newCopy(t, tempDir(t), "m1")
				m.start(ctx, t)
				pid, err := m.pid()
				testkit.Must(t, err)
				testkit.Must(t, os.Rename(m.cfg.DataDir, m.cfg.DataDir+".old"))
				place(t, m.cfg.DataDir)
				if restarted {
					testkit.Must(t, m.engine.Close())
					m.replaceEngine()
				}
				testkit.Must(t, m.Write(ctx, "it accepts writes"))
				if o := m.observe(ctx, t); !o.Running || o.Role != ha.RolePrimary || o.Problem == "" {
					t.Errorf("observed: %+v; want a running primary with a problem", o)
				}
				if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); err == nil {
					t.Error("another server was started beside it")
				}
				testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
				if postmaster.Alive(pid) {
					t.Error("stopped, and the server lives")
				}
				if o := m.observe(ctx, t); o.Running {
					t.Errorf("after the stop: %+v", o)
				}
			})
		}
	}
}

// TestPrimaryWhoseDirectoryMovedIsReplacedOnce verifies that the node releases the grant only after
// the old server has exited, and the member rejoins with a full copy.
func TestPrimaryWhoseDirectoryMovedIsReplacedOnce(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	old, heir := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	old.manage(ctx, t, store, ha.Durability{})
	eventually(ctx, t, func() bool { return old.observe(ctx, t).Writable })
	heir.manage(ctx, t, store, ha.Durability{})
	heir.streams(ctx, t)
	pid, err := old.pid()
	testkit.Must(t, err)
	testkit.Must(t, os.Rename(old.cfg.DataDir, old.cfg.DataDir+".old"))
	eventually(ctx, t, func() bool {
		alive := postmaster.Alive(pid) // check this before checking the other server
		writable := heir.observe(ctx, t).Writable
		if alive && writable && postmaster.Alive(pid) {
			t.Fatal("two servers accept writes")
		}
		return writable
	})
	testkit.Must(t, heir.Write(ctx, "new"))
	old.streams(ctx, t)
	eventually(ctx, t, func() bool {
		has, err := old.Has(ctx, "new")
		return err == nil && has
	})
}
