// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFailoverBesideAnUnrelatedServer runs the engines without root, next to a server that has the same user ID,
// another group ID and no -D, as in a container.
func TestFailoverBesideAnUnrelatedServer(t *testing.T) {
	const variable = "GAUSSKIT_TEST_UNRELATED"
	if dir := os.Getenv(variable); dir != "" {
		failOverBeside(t, dir)
		return
	}
	needPostgres(t)
	if os.Getuid() != 0 {
		t.Skip("needs root to start a server in another group")
	}
	ctx, base := testContext(t), tempDir(t)
	other := newCopy(t, base, "other")
	data, err := os.Stat(other.cfg.DataDir)
	testkit.Must(t, err)
	owner := data.Sys().(*syscall.Stat_t)
	server := exec.Command(filepath.Join(other.engine.Binaries().Dir, "postgres"), "-p", strconv.Itoa(other.cfg.Port), "-k", other.cfg.DataDir)
	server.Dir, server.Env = "/", []string{"PGDATA=" + other.cfg.DataDir}
	server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: owner.Uid, Gid: owner.Gid + 1000}}
	testkit.Must(t, server.Start())
	defer func() { testkit.Must(t, errors.Join(server.Process.Signal(syscall.SIGQUIT), server.Wait())) }()
	eventually(ctx, t, func() bool { return other.observe(ctx, t).Answers })

	me, err := os.Executable()
	testkit.Must(t, err)
	program := filepath.Join(base, "test")
	testkit.Must(t, exec.Command("install", "-m", "0755", me, program).Run()) // the server's user cannot reach the original
	cmd := exec.CommandContext(ctx, program, "-test.run=^"+t.Name()+"$")
	cmd.Dir, cmd.Env = "/", []string{"PATH=" + os.Getenv("PATH"), variable + "=" + other.cfg.DataDir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: owner.Uid, Gid: owner.Gid}}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("the failover without root failed: %v\n%s", err, out)
	}
}

func failOverBeside(t *testing.T, unrelated string) {
	ctx, base := testContext(t), tempDir(t)
	m1, m2 := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	m1.start(ctx, t)
	m2.follow(ctx, t, m1)
	m2.awaitRehearsal(ctx, t, m1.Upstream(), "", "")
	testkit.Must(t, m1.engine.Stop(ctx, ha.StopImmediate))
	testkit.Must(t, m2.engine.Detach(ctx))
	testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 2, Copy: true}))
	m1.streams(ctx, t)

	// In its own directory, either of two files keeps the unrelated server from counting as stopped.
	dir, err := os.Stat(unrelated)
	testkit.Must(t, err)
	for _, name := range []string{"postmaster.opts", "postmaster.pid"} {
		path := filepath.Join(unrelated, name)
		testkit.Must(t, os.Rename(path, path+".hidden"))
		if _, err := postmaster.ProcessesAt(unrelated, dir, "postgres"); !errors.Is(err, postmaster.ErrUnseen) {
			t.Errorf("ProcessesAt without %s = %v, want ErrUnseen", name, err)
		}
		testkit.Must(t, os.Rename(path+".hidden", path))
	}
}
