// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// elsewhereVar passes the upstream's address, the base directory and the tablespace directory to
// the second half of TestInterruptedCopyWithATablespace.
const elsewhereVar = "GAUSSKIT_TEST_ELSEWHERE"

// TestInterruptedCopyWithATablespace covers the case in which the standby's machine has its own
// volume at the path of the primary's tablespace, and an interrupted copy has left files there. The
// test simulates that machine with a separate mount namespace.
func TestInterruptedCopyWithATablespace(t *testing.T) {
	needPostgres(t)
	if part := os.Getenv(elsewhereVar); part != "" {
		copyElsewhere(t, strings.Split(part, "\n"))
		return
	}
	if exec.Command("unshare", "-m", "--propagation", "private", "mount", "-t", "tmpfs", "none", "/mnt").Run() != nil {
		t.Skip("needs permission to mount file systems")
	}
	ctx := testContext(t)
	base := tempDir(t)
	primary := newCopy(t, base, "m1")
	primary.start(ctx, t)
	space := filepath.Join(base, "space")
	primary.makeSpace(t, space)
	primary.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'",
		"CREATE TABLE big TABLESPACE s AS SELECT i, repeat(md5(i::text), 30) FROM generate_series(1, 100000) i")

	// A member on the primary's machine finds the tablespace directory in use, and must not modify
	// it.
	beside := newMember(t, base, "m3")
	if err := beside.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); err == nil || !strings.Contains(err.Error(), primary.cfg.DataDir) {
		t.Errorf("beside the primary: %v", err)
	}
	if got := primary.ask(ctx, t, "SELECT count(*)::text FROM big"); got != "100000" {
		t.Fatalf("%s rows are left; want \"100000\"", got)
	}

	cmd := exec.CommandContext(ctx, "unshare", "-m", "--propagation", "private", "sh", "-c",
		`mount -t tmpfs none "$0" && chown postgres "$0" && exec "$@"`, space, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), elsewhereVar+"="+strings.Join([]string{primary.Upstream().Address, base, space}, "\n"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("on the other machine: %v\n%s", err, out)
	}
}

func copyElsewhere(t *testing.T, part []string) {
	ctx := testContext(t)
	up := ha.Upstream{Member: "m1", Address: part[0]}
	m := newMember(t, part[1], "m2")
	short, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- m.engine.Rejoin(short, ha.RejoinSpec{Upstream: up}) }()
	inSpace := func() []string {
		files, err := filepath.Glob(filepath.Join(part[2], "*", "PG_*", "*", "*"))
		testkit.Must(t, err)
		return files
	}
	eventually(ctx, t, func() bool { return len(inSpace()) > 0 })
	cancel()
	if err := <-done; err == nil {
		t.Fatal("the copy was too quick to be cut short")
	}
	if len(inSpace()) == 0 {
		t.Fatal("nothing is left of the copy that was cut short")
	}
	testkit.Must(t, m.engine.Close())
	m.replaceEngine()
	testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}))
	m.streams(ctx, t)
	if got := m.ask(ctx, t, "SELECT count(*)::text FROM big"); got != "100000" {
		t.Errorf("%s rows have come; want \"100000\"", got)
	}
}

func TestServerDoesNotStartWithAnOutdatedTablespace(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m, space := stoppedWithTablespace(ctx, t)
	testkit.Must(t, exec.Command("cp", "-a", space, space+".old").Run())
	m.start(ctx, t)
	m.exec(ctx, t, "INSERT INTO cold VALUES (2)")
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, errors.Join(os.Rename(space, space+".new"), os.Rename(space+".old", space)))
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); err == nil || !strings.Contains(err.Error(), space+" is older") {
		t.Fatalf("Start = %v, want an error that names %s", err, space)
	}
	if o := m.observe(ctx, t); o.Unfit == "" {
		t.Error("the member may be promoted, want a reason against it")
	}
	testkit.Must(t, errors.Join(os.RemoveAll(space), os.Rename(space+".new", space)))
	m.start(ctx, t)
	m.exec(ctx, t, "DROP TABLE cold", "DROP TABLESPACE s") // the mark must not be in the way
}

func TestOutdatedWALDirectoryIsReported(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m, _ := stoppedWithTablespace(ctx, t)
	wal := filepath.Join(m.cfg.DataDir, "pg_wal")
	old := filepath.Join(tempDir(t), "wal")
	testkit.Must(t, exec.Command("cp", "-a", wal, old).Run())
	m.start(ctx, t)
	testkit.Must(t, errors.Join(m.engine.Stop(ctx, ha.StopFast), os.RemoveAll(wal), exec.Command("cp", "-a", old, wal).Run()))
	if w, _ := m.observe(ctx, t).Warnings.Get(ha.AlarmFilesMissing); !strings.Contains(w.Text, "lacks the last checkpoint") {
		t.Errorf("the warning is %q, want one about the last checkpoint", w.Text)
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); err == nil || !strings.Contains(err.Error(), "cannot be started again") {
		t.Errorf("Start = %v, want an error that says that the data is unusable", err)
	}
}

func TestDataThatIsSetAsideKeepsItsTablespace(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m, space := stoppedWithTablespace(ctx, t)
	testkit.Must(t, m.engine.SetAside(ctx))
	if left, err := os.ReadDir(space); err != nil || len(left) > 0 {
		t.Errorf("the tablespace directory contains %v (%v), want it empty for the copy", left, err)
	}
	if kept, _ := filepath.Glob(filepath.Join(m.cfg.DataDir+".run", "replaced-*/pg_tblspc/*/PG_*/*/*")); len(kept) == 0 {
		t.Error("the data that was set aside has no file in its tablespace, want the table's")
	}
}

func TestTablespaceThatDisappearsUnderARunningServerIsReported(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m, space := stoppedWithTablespace(ctx, t)
	m.start(ctx, t)
	raised := func() bool { _, found := m.observe(ctx, t).Warnings.Get(ha.AlarmFilesMissing); return found }
	testkit.Must(t, os.Rename(space, space+".unmounted"))
	eventually(ctx, t, raised)
	testkit.Must(t, os.Rename(space+".unmounted", space))
	eventually(ctx, t, func() bool { return !raised() })
}

func TestDataIsKeptWhileItsWALVolumeIsMissing(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	link, volume := filepath.Join(standby.cfg.DataDir, "pg_wal"), filepath.Join(base, "wal")
	testkit.Must(t, os.Rename(link, volume+".unmounted"))
	standby.makeSpace(t, volume)
	testkit.Must(t, os.Symlink(volume, link))
	err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()})
	if written, _ := os.ReadDir(volume); err == nil || !strings.Contains(err.Error(), "mount its volume") || len(written) > 0 {
		t.Fatalf("Rejoin returned %v and wrote %d files to the mount point, want advice to mount the volume and no file", err, len(written))
	}
	testkit.Must(t, os.Remove(volume))
	testkit.Must(t, os.Rename(volume+".unmounted", volume))
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
}
