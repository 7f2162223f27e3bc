// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package priority

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestChildrenKeepTheDefaultPriority(t *testing.T) {
	if before, err := unix.SchedGetAttr(os.Getpid(), 0); err != nil || before.Nice != 0 {
		t.Skip("needs a process with the default priority")
	}
	defer Raise()()
	if after, err := unix.SchedGetAttr(os.Getpid(), 0); err != nil || after.Nice == 0 {
		t.Skip("needs the permission to raise a priority")
	}
	raiseAll() // the runtime may have created a thread since
	if got, err := unix.SchedGetAttr(0, 0); err != nil || got.Nice != highest {
		t.Errorf("the current thread has the attributes %+v (%v), want the nice value %d", got, err, highest)
	}
	out, err := exec.CommandContext(t.Context(), "nice").Output()
	if got := strings.TrimSpace(string(out)); err != nil || got != "0" {
		t.Errorf("a child process has the nice value %q (%v), want 0", got, err)
	}
	if raise(os.Getpid()) {
		t.Error("raise changed a priority that was not the default")
	}
}
