// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// adoptOrphans makes this process the parent of its orphaned descendants, as process 1 is.
func adoptOrphans() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

func newMemory() (*os.File, error) {
	fd, err := unix.MemfdCreate("gausskit", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), "memory"), nil
}

// attributes gives the manager its own process group, so that it gets a terminal's interrupt only
// once. If the supervisor is killed, the manager exits and leaves the server running.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGUSR1}
}
