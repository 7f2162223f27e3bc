// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

// statxResult is struct statx, which has the same layout on all architectures. Package guard imports this package,
// and may depend only on the standard library.
type statxResult struct {
	_            [17]uint64
	major, minor uint32 // of the file system's device
	_            [14]uint64
}

// onOtherDevice reports whether an absolute path is known to be on another file system than dir. Unlike os.Stat, it
// uses only cached attributes, so an unrelated server on a hung network mount does not block it.
func onOtherDevice(path string, dir os.FileInfo) bool {
	const dontSync = 0x4000 // AT_STATX_DONT_SYNC
	var statx uintptr
	switch runtime.GOARCH {
	case "amd64":
		statx = 332
	case "arm64", "loong64", "riscv64":
		statx = 291
	}
	name, err := syscall.BytePtrFromString(path)
	if statx == 0 || dir == nil || err != nil {
		return false
	}
	var r statxResult
	_, _, errno := syscall.Syscall6(statx, 0, uintptr(unsafe.Pointer(name)), dontSync, 0, uintptr(unsafe.Pointer(&r)), 0)
	device := r.minor&0xff | r.major<<8 | (r.minor&^0xff)<<12 // as stat(2) encodes it
	own, ok := dir.Sys().(*syscall.Stat_t)
	return errno == 0 && ok && device != uint32(own.Dev)
}
