// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestInstalledServerConformance runs against the installed etcd. The other tests embed the latest
// server, but users run the version from their distribution, such as 3.4 in Debian 12.
func TestInstalledServerConformance(t *testing.T) {
	clients := installed(t)
	var n atomic.Int32
	hatest.TestDCS(t, func(t testing.TB) dcs.Store {
		return open(t, etcd.Config{Endpoints: []string{clients}, Prefix: fmt.Sprintf("contract/%d", n.Add(1))})
	})
}

// installed starts the etcd in $PATH for one test and returns its client URL.
func installed(t *testing.T, flags ...string) string {
	program, err := exec.LookPath("etcd")
	if err != nil {
		longtest.Missing(t, "etcd is not in $PATH")
	}
	ports, err := freeport.Take(2)
	if err != nil {
		t.Fatal(err)
	}
	clients, peers := fmt.Sprintf("http://127.0.0.1:%d", ports[0]), fmt.Sprintf("http://127.0.0.1:%d", ports[1])
	cmd := exec.Command(program, "--name=e0", "--data-dir="+t.TempDir(), "--heartbeat-interval=20", "--election-timeout=200",
		"--listen-client-urls="+clients, "--advertise-client-urls="+clients,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=e0="+peers)
	cmd.Args = append(cmd.Args, flags...)
	var log strings.Builder
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		err := cmd.Process.Kill()
		if cmd.Wait(); t.Failed() || err != nil {
			t.Logf("%v\n%s", err, log.String())
		}
	})
	return clients
}
