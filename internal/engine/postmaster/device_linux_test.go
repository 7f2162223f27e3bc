// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// sleepIn starts a process in a directory, and calls entering while it changes to that directory.
func sleepIn(t *testing.T, dir string, entering func()) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "env", "-i", "-C", dir, "sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	testkit.Await(t, time.Minute, "the process to enter "+dir, func() bool {
		entering()
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", cmd.Process.Pid))
		return string(name) == "sleep\n"
	})
	return cmd.Process.Pid
}

// serveFUSE responds to a pending request of the kernel. It implements only the handshake (fuse(4)).
func serveFUSE(fd int) {
	const opInit = 26
	request := make([]byte, 1<<16)
	if _, err := syscall.Read(fd, request); err != nil {
		return
	}
	status, body := -int32(syscall.ENOSYS), []uint32{}
	if binary.NativeEndian.Uint32(request[4:]) == opInit {
		status, body = 0, []uint32{7, 22, 0, 0, 0, 4096} // the protocol's version, and the largest write
	}
	reply, _ := binary.Append(nil, binary.NativeEndian, []int32{int32(16 + 4*len(body)), status})
	reply, _ = binary.Append(append(reply, request[8:16]...), binary.NativeEndian, body)
	_, _ = syscall.Write(fd, reply) // after a failure, the process never enters the directory
}

func TestScanBesideAProcessOnAHungMount(t *testing.T) {
	own, hung := t.TempDir(), t.TempDir()
	want := sleepIn(t, own, func() {})
	fd, err := syscall.Open("/dev/fuse", syscall.O_RDWR|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Skipf("cannot use FUSE here: %v", err)
	}
	defer syscall.Close(fd) // ends all waits
	if err := syscall.Mount("hung", hung, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd)); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	sleepIn(t, hung, func() { serveFUSE(fd) })
	dir, err := os.Stat(own)
	if err := errors.Join(err, syscall.Unmount(hung, syscall.MNT_DETACH)); err != nil { // the process keeps the mount
		t.Fatal(err)
	}
	found := make(chan []int, 1)
	go func() {
		pids, _ := postmaster.ProcessesAt(own, dir, "sleep") // other tests may have uninspectable processes
		found <- pids
	}()
	select {
	case got := <-found:
		if !slices.Equal(got, []int{want}) {
			t.Errorf("ProcessesAt = %v, want only %d", got, want)
		}
	case <-time.After(20 * time.Second):
		t.Error("the scan waits for the file system of an unrelated process")
	}
}
