// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// ShareProcessors puts the commands that later start on the host into their own control group. Busy
// hosts then get equal shares of the machine's processors, however many processes each has. Otherwise
// the 500 sessions of one server would also starve the managers of the other hosts.
//
// It skips the test if the kernel's cpu controller is not available.
func (h *Host) ShareProcessors(t *testing.T) {
	t.Helper()
	for root, weight := range map[string]string{"/sys/fs/cgroup/cpu": "cpu.shares", "/sys/fs/cgroup": "cpu.weight"} { // versions 1 and 2
		if _, err := os.Stat(filepath.Join(root, "cgroup.procs")); err != nil {
			continue
		}
		group, err := os.MkdirTemp(root, "gausskit-test-")
		if err != nil {
			t.Skipf("cannot create a control group for a host: %v", err)
		}
		t.Cleanup(func() { h.removeGroup(t, group) })
		if _, err := os.Stat(filepath.Join(group, weight)); err == nil {
			h.group = filepath.Join(group, "cgroup.procs")
			return
		}
	}
	t.Skip("needs the cpu controller of control groups")
}

// removeGroup kills the host's processes, and removes their control group once they have exited.
func (h *Host) removeGroup(t *testing.T, group string) {
	h.group = ""
	h.CutPower(t)
	err := os.Remove(group)
	for end := time.Now().Add(time.Minute); errors.Is(err, syscall.EBUSY) && time.Now().Before(end); err = os.Remove(group) {
		wait.For(context.Background(), 50*time.Millisecond)
	}
	if err != nil {
		t.Errorf("cannot remove the control group of %s: %v", h.Addr, err)
	}
}
