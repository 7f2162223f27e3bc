// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// TestThreeMembersSwitchOverAndShutDown follows the steps in docs/sdk/manager.md: it starts three members, switches over, and
// shuts down.
func TestThreeMembersSwitchOverAndShutDown(t *testing.T) {
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	dir, err := os.MkdirTemp("", "gkm") // short, for Unix sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	if err := os.Chmod(dir, 0o755); err != nil { // the servers run as another user
		t.Fatal(err)
	}
	store, err := etcdtest.Start(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Stop)
	password := filepath.Join(dir, "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	program := func(args ...string) *exec.Cmd {
		cmd := exec.Command(os.Args[0], append([]string{"-etcd", store.Endpoints()[0]}, args...)...)
		cmd.Env = append(os.Environ(), programVariable+"=1")
		return cmd
	}
	checks := map[string]string{}
	for _, name := range []string{"m1", "m2", "m3"} {
		checks[name] = freeAddress(t)
		cmd := program("-name", name, "-address", freeAddress(t), "-data", filepath.Join(dir, name), "-password", password, "-health", checks[name])
		var said bytes.Buffer
		cmd.Stderr = &said
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = cmd.Process.Signal(syscall.SIGTERM) // if the process has already exited, Wait reports its status
			if err := cmd.Wait(); err != nil || t.Failed() {
				t.Errorf("member %s exited with error %v; its output:\n%s", name, err, said.String())
			}
		})
	}
	first := awaitPrimary(t, checks, "")
	var out []byte
	err = testkit.Retry(3*time.Minute, 200*time.Millisecond, func() (err error) {
		out, err = program("switchover").CombinedOutput() // refused until a standby has all data
		return err
	})
	if err != nil {
		t.Fatalf("no switchover: %v: %s", err, out)
	}
	second := awaitPrimary(t, checks, first)
	out, err = program("status").CombinedOutput()
	if err != nil || !strings.Contains(string(out), fmt.Sprintf("%s  primary ", second)) {
		t.Errorf("%s is primary, and the status says %v:\n%s", second, err, out)
	}
}

// awaitPrimary waits until a member passes the load balancer's health check for the primary. It
// ignores the member named by the last argument.
func awaitPrimary(t *testing.T, checks map[string]string, not string) (primary string) {
	t.Helper()
	testkit.Await(t, 3*time.Minute, "a member that accepts writes", func() bool {
		for name, at := range checks {
			answer, err := http.Get("http://" + at + "/primary")
			if err != nil {
				continue // not listening yet
			}
			_ = answer.Body.Close()
			if answer.StatusCode == http.StatusOK && name != not {
				primary = name
				return true
			}
		}
		return false
	})
	return primary
}

func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}
