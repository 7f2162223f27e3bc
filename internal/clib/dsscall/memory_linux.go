// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

// memfdCreate holds the memfd_create system call numbers, which package syscall lacks
// (linux/arch/*/include/.../unistd*.h).
var memfdCreate = map[string]uintptr{
	"386": 356, "amd64": 319, "arm": 385, "arm64": 279, "loong64": 279, "ppc64le": 360, "riscv64": 279, "s390x": 350,
}

// newMemory creates anonymous memory that can be shared by passing the file to another process. It
// is freed when both processes have closed it.
func newMemory(size int) (*os.File, []byte, error) {
	number, ok := memfdCreate[runtime.GOARCH]
	if !ok {
		return nil, nil, fmt.Errorf("dsscall: shared memory on %s: %w", runtime.GOARCH, syscall.ENOSYS)
	}
	const closeOnExec = 1
	name := []byte("gausskit-dss\x00")
	fd, _, errno := syscall.Syscall(number, uintptr(unsafe.Pointer(&name[0])), closeOnExec, 0)
	runtime.KeepAlive(name)
	if errno != 0 {
		return nil, nil, fmt.Errorf("dsscall: shared memory: %w", errno)
	}
	f := os.NewFile(fd, "memory of the DSS helper")
	if err := f.Truncate(int64(size)); err != nil {
		f.Close()
		return nil, nil, fmt.Errorf("dsscall: cannot allocate shared memory of %d bytes: %w", size, err)
	}
	b, err := mapMemory(int(fd), size)
	if err != nil {
		f.Close()
		return nil, nil, err
	}
	return f, b, nil
}

func mapMemory(fd, size int) ([]byte, error) {
	b, err := syscall.Mmap(fd, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("dsscall: cannot map shared memory of %d bytes: %w", size, err)
	}
	return b, nil
}

// Each thread has its own region of shared memory. The region starts with a data buffer (the slot)
// and ends with a mailbox, which shares the slot's last page.

// slotSize returns the size of a slot, including the margin for unaligned reads.
func slotSize(s Settings) int { return s.Slot + slotMargin }

const slotMargin = PageSize + BlockSize

// shareSize returns the size of one thread's region.
func shareSize(s Settings) int {
	return (slotSize(s) + 2*boxBytes + pageSize - 1) / pageSize * pageSize
}

// share returns the data buffer and the mailbox memory of thread i.
func share(memory []byte, s Settings, i int) (slot, boxes []byte) {
	size := shareSize(s)
	memory = memory[i*size : (i+1)*size]
	return memory[:slotSize(s)], memory[size-2*boxBytes:]
}

// socketPair creates two connected sockets of kind SOCK_STREAM or SOCK_SEQPACKET. The first is
// non-blocking and the second is blocking.
func socketPair(kind int) (ours, theirs *os.File, err error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, kind|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("dsscall: cannot create a socket pair: %w", err)
	}
	if err := syscall.SetNonblock(fds[0], true); err != nil {
		syscall.Close(fds[0])
		syscall.Close(fds[1])
		return nil, nil, fmt.Errorf("dsscall: cannot create a socket pair: %w", err)
	}
	return os.NewFile(uintptr(fds[0]), "DSS helper"), os.NewFile(uintptr(fds[1]), "DSS helper"), nil
}

// LogPair creates the socket pair for log lines. The library writes to the second socket; pass it
// as Settings.LogFD or to a Helper.
func LogPair() (ours, theirs *os.File, err error) { return socketPair(syscall.SOCK_SEQPACKET) }
