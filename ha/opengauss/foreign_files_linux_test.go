// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

func glob(t *testing.T, pattern ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	noError(t, err)
	return files
}

func (m *member) awaitRow(t *testing.T, key string) {
	t.Helper()
	await(t, "row "+key+" on "+string(m.cfg.Member), func() bool { found, err := m.Has(t.Context(), key); return err == nil && found })
}

func (m *member) answer(t *testing.T, query string) (text string) {
	t.Helper()
	conn, err := m.connect(t.Context())
	noError(t, err)
	noError(t, conn.QueryRow(t.Context(), query).Scan(&text), conn.Close(t.Context()))
	return text
}

// TestVolumeMountedDuringABuildOrRestoreIsKept mounts a member's volume while its empty mount point is being filled.
func TestVolumeMountedDuringABuildOrRestoreIsKept(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	m, dir, primary := c[1], c[1].cfg.DataDir, ha.StartSpec{Mode: ha.StartPrimary}
	noError(t, c[0].engine.Start(ctx, primary), m.engine.Start(ctx, primary), m.Write(ctx, "only here"), m.engine.Stop(ctx, ha.StopFast), os.Rename(dir, dir+".volume"))
	// Both programs wait for the mount, and then take a moment before they write.
	wait := fmt.Sprintf(`touch %[1]s/began; while [ -e %[1]s/began ]; do sleep 0.1; done; sleep 2`, dir)
	cfg := m.cfg
	cfg.Home, cfg.Restore.Run = filepath.Join(testDir(t), "home"), []string{"/bin/sh", "-c", wait + `; cp -a "$0/." "$1"`, shared.data, dir}
	ctl := filepath.Join(cfg.Home, "bin", "gs_ctl")
	script := fmt.Sprintf("#!/bin/sh\ncase \" $* \" in *' build '*) %s; esac\nGAUSSHOME=%s exec %[2]s/bin/gs_ctl \"$@\"\n", wait, shared.home)
	noError(t, exec.Command("cp", "-as", shared.home+"/.", cfg.Home).Run(), os.Remove(ctl), os.WriteFile(ctl, []byte(script), 0o755), m.engine.Close())
	for name, fill := range map[string]func(*opengauss.Engine) error{
		"restore": func(e *opengauss.Engine) error { return e.Init(ctx) },
		"build":   func(e *opengauss.Engine) error { return e.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()}) },
	} {
		noError(t, os.RemoveAll(dir))
		e, done := (&member{t: t, cfg: cfg}).newEngine(), make(chan error, 1)
		go func() { done <- fill(e) }()
		await(t, "the program", func() bool { return len(done) > 0 || len(glob(t, dir, "began")) > 0 })
		if len(done) > 0 {
			t.Fatalf("the %s ended before its program ran: %v", name, <-done)
		}
		if err := syscall.Mount(dir+".volume", dir, "", syscall.MS_BIND, ""); err != nil {
			t.Skipf("cannot mount here: %v", err)
		}
		first, second := <-done, fill(e)
		noError(t, e.Stop(ctx, ha.StopKill), e.Close(), syscall.Unmount(dir, syscall.MNT_DETACH))
		if !strings.Contains(fmt.Sprint(first), "was mounted or moved there") || !strings.Contains(fmt.Sprint(second), "was replaced during an interrupted copy") {
			t.Errorf("%s: the first attempt returned %v, and the second %v; want both to report the volume", name, first, second)
		}
		noError(t, os.RemoveAll(dir+".run/incomplete")) // as that error advises
	}
	m.engine = m.newEngine()
	noError(t, os.RemoveAll(dir), os.Rename(dir+".volume", dir), m.engine.Start(ctx, primary))
	if found, err := m.Has(ctx, "only here"); err != nil || !found {
		t.Errorf("the volume's row: %t, %v, want it to be found", found, err)
	}
}

// primaryVar passes the port of the second member and the primary's directories to a test on another host.
const primaryVar = "GAUSSKIT_TEST_PRIMARY"

// TestBuildKeepsAnotherInstancesTablespaceFiles runs the standby on a host that has its own volume at the path of the
// primary's tablespace.
func TestBuildKeepsAnotherInstancesTablespaceFiles(t *testing.T) {
	if text := os.Getenv(primaryVar); text != "" {
		var ports [2]int
		var base string
		_, err := fmt.Sscan(text, &ports[0], &ports[1], &base)
		noError(t, err)
		buildBesideAnotherInstance(t, ports, base)
		return
	}
	ctx, c := t.Context(), realMembers(t, 2, nil)
	base := filepath.Dir(c[0].cfg.DataDir)
	space := filepath.Join(base, "space")
	if exec.Command("unshare", "-m", "--propagation", "private", "mount", "-t", "tmpfs", "none", base).Run() != nil {
		t.Skip("needs permission to mount file systems")
	}
	data, err := os.Stat(c[0].cfg.DataDir)
	noError(t, err)
	owner := ownerOf(data)
	noError(t, os.Mkdir(space, 0o700), os.Chown(space, owner.UID, owner.GID), c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[0].execute(ctx,
		"CREATE TABLESPACE cold LOCATION '"+space+"'", "ALTER TABLE rows SET TABLESPACE cold",
		"CREATE TABLE columnar WITH (orientation = column) TABLESPACE cold AS SELECT 1 AS i",
		"CREATE TABLE segmented (i int) WITH (segment = on) TABLESPACE cold PARTITION BY HASH (i) (PARTITION a)", "INSERT INTO segmented VALUES (1)",
		"CREATE TABLE nested (i int, j int) TABLESPACE cold PARTITION BY HASH (i) SUBPARTITION BY HASH (j) (PARTITION a (SUBPARTITION b))", "INSERT INTO nested VALUES (1, 1)",
	), c[0].Write(ctx, "first"), c[0].engine.Checkpoint(ctx))

	noError(t, os.RemoveAll(c[1].cfg.DataDir))
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}); !errors.Is(err, ha.ErrCannotCopy) {
		t.Fatalf("a copy on the primary's own host: %v, want %v", err, ha.ErrCannotCopy)
	}
	c[0].awaitRow(t, "first")

	cmd := exec.CommandContext(ctx, "unshare", "-m", "--propagation", "private", "sh", "-c",
		fmt.Sprintf(`mount -t tmpfs -o uid=%d,mode=700 none "$0" && exec "$@"`, owner.UID), space, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), fmt.Sprint(primaryVar, "=", c[0].cfg.Port, c[1].cfg.Port, " ", base))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("on the other host: %v\n%s", err, out)
	}
}

func buildBesideAnotherInstance(t *testing.T, ports [2]int, base string) {
	ctx, space := t.Context(), filepath.Join(base, "space")
	shared.home = os.Getenv("GAUSSHOME")
	peers := []opengauss.Peer{{Member: "m-1", Host: "127.0.0.1", Port: ports[0]}, {Member: "m-2", Host: "127.0.0.1", Port: ports[1]}}
	primary := &member{t: t, cfg: config("m-1", filepath.Join(base, "m-1"), ports[0], peers[1:])}
	primary.engine = primary.newEngine() // only for its connection string
	m, spec := newMember(t, config("m-2", filepath.Join(base, "m-2"), ports[1], peers[:1])), ha.RejoinSpec{Upstream: primary.Upstream()}

	rows := strings.SplitN(primary.answer(t, "SELECT pg_relation_filepath('rows')"), "/", 3)[2]

	// rejoin gives another instance a file with the name of a table that the member does not have yet.
	rejoin := func(table string) {
		t.Helper()
		noError(t, primary.execute(ctx, "CREATE TABLE "+table+" TABLESPACE cold AS SELECT generate_series(1, 7) AS n"))
		file := strings.SplitN(primary.answer(t, "SELECT pg_relation_filepath('"+table+"')"), "/", 3)[2]
		owner, err := os.Stat(space)
		noError(t, err, os.MkdirAll(filepath.Dir(filepath.Join(space, file)), 0o700), os.WriteFile(filepath.Join(space, file), []byte(table), 0o600),
			exec.Command("chown", "-R", fmt.Sprint(ownerOf(owner).UID), space).Run(), m.engine.Rejoin(ctx, spec), primary.Write(ctx, table))
		m.awaitRow(t, table)
		if got := m.answer(t, "SELECT sum(n) + (SELECT count(*) FROM columnar, segmented, nested) || '' FROM "+table); got != "29" {
			t.Errorf("after the rejoin, the sum over %s is %s, want 29", table, got)
		}
		aside := glob(t, space, "replaced-*", file)
		if len(aside) != 1 {
			t.Fatalf("set aside: %v, want the other instance's file", aside)
		}
		if own := glob(t, space, "replaced-*", rows); (len(own) > 0) != (table == "after_a_fork") {
			t.Errorf("%s: set aside %v, want the member's own file only if it had one, whose name the instances may share", table, own)
		}
		if text, err := os.ReadFile(aside[0]); string(text) != table {
			t.Errorf("the other instance's file has %q, %v, want %q", text, err, table)
		}
		noError(t, os.RemoveAll(glob(t, space, "replaced-*")[0]))
	}
	rejoin("for_a_new_member")

	noError(t, m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), m.Write(ctx, "lost"), m.engine.Stop(ctx, ha.StopFast))
	rejoin("after_a_fork")

	// Without other files, an incremental build is enough.
	noError(t, m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), m.Write(ctx, "lost"), m.Kill(), primary.Write(ctx, "last"))
	spec.NoCopy = true
	noError(t, m.engine.Rejoin(ctx, spec))
	m.awaitRow(t, "last")
	if found, err := m.Has(ctx, "lost"); found || err != nil {
		t.Errorf("the row of the fork: %t, %v, want it to be gone", found, err)
	}
}

func TestBuildWaitsUntilItKnowsTheUpstreamsTablespaces(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	m, spec := c[1], ha.RejoinSpec{Upstream: c[0].Upstream()}
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[0].Write(ctx, "first"), m.Wipe())
	cfg := m.cfg
	cfg.Password = "Other_1234"
	e := (&member{t: t, cfg: cfg}).newEngine()
	if err := e.Rejoin(ctx, spec); !strings.Contains(fmt.Sprint(err), "whose directories a full build would empty") {
		t.Fatalf("Rejoin with a wrong password: %v, want it to wait for the list of tablespaces", err)
	}
	if files := glob(t, cfg.DataDir, "*"); len(files) > 0 {
		t.Errorf("the data directory has %v, want no build", files)
	}
	spec.Copy = true
	noError(t, e.Rejoin(ctx, spec), e.Close())
	m.awaitRow(t, "first")
}
