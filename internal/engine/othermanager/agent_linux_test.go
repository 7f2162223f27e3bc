// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package othermanager

import (
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAgentWatchFollowsTheSocket(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	want := func(w *AgentWatch, state string, kind Agent) {
		t.Helper()
		if got := w.Identify(t.Context(), path); got != kind {
			t.Errorf("%s: the kind is %d, want %d", state, got, kind)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var w AgentWatch
	want(&w, "without a socket", NoAgent)
	l, err := net.Listen("unix", path)
	must(err)
	want(&w, "with a listener", OtherAgent)
	must(l.Close())
	want(&w, "after its exit", NoAgent)

	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(err)
	socket := os.NewFile(uintptr(fd), path)
	defer socket.Close()
	must(syscall.Bind(fd, &syscall.SockaddrUnix{Name: path}))
	want(new(AgentWatch), "with a stale socket", NoAgent)
	must(syscall.Listen(fd, 0))
	want(new(AgentWatch), "with room for one connection", OtherAgent)
	want(new(AgentWatch), "with a full backlog and no cm_agent", Orphaned)
}
