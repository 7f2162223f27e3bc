// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestAttachedKeysListsOnlyTheProgram(t *testing.T) {
	pid := os.Getpid()
	key := 0x7f000000 | pid // unique on this machine, and outside the range of DSS
	program, err := programName(pid)
	testkit.Must(t, err)
	id, err := unix.SysvShmGet(key, 4096, unix.IPC_CREAT|unix.IPC_EXCL|0o600)
	testkit.Must(t, err)
	defer func() { _, _ = unix.SysvShmCtl(id, unix.IPC_RMID, nil) }()
	memory, err := unix.SysvShmAttach(id, 0, 0)
	testkit.Must(t, err)
	if got := AttachedKeys(program)[uint32(key)]; got != pid {
		t.Errorf("the attached segment belongs to process %d, want %d", got, pid)
	}
	if got := AttachedKeys("no-such-program"); len(got) > 0 {
		t.Errorf("another program has the keys %v, want none", got)
	}
	testkit.Must(t, unix.SysvShmDetach(memory))
	if got, found := AttachedKeys(program)[uint32(key)]; found {
		t.Errorf("the detached segment belongs to process %d, want none", got)
	}
}
