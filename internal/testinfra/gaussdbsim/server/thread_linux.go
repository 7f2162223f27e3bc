// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"syscall"
	"unsafe"
)

// nameThread gives the thread that calls it a name, as each of the real server's has one
// in /proc. It leaves the main thread alone, and reports false for it.
func nameThread(name string) bool {
	if syscall.Gettid() == os.Getpid() {
		return false
	}
	const prSetName = 15
	text, err := syscall.BytePtrFromString(name)
	if err == nil {
		_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, prSetName, uintptr(unsafe.Pointer(text)), 0) // cannot fail
	}
	return true
}
