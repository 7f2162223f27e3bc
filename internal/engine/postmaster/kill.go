// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"errors"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// Kill kills a process after its children. A PostgreSQL process that outlives its postmaster stops waiting for
// the synchronous standbys (SyncRepWaitForLSN in syncrep.c). A subscription's worker then confirms changes that
// no standby has, and the publisher never sends them again.
func Kill(pid int) error {
	err := Signal(pid, posix.SIGSTOP) // the process can then neither start a child nor free a child's PID
	for _, child := range Children(pid) {
		_ = Signal(child, syscall.SIGKILL) // a child that runs sudo is not a process of the server
	}
	return errors.Join(err, Signal(pid, syscall.SIGKILL))
}

// KillDescendants kills the children of a process, and all of their descendants.
func KillDescendants(pid int) {
	for _, child := range Children(pid) {
		_ = Signal(child, posix.SIGSTOP) // as in Kill
		KillDescendants(child)
		_ = Signal(child, syscall.SIGKILL)
	}
}
