// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"syscall"
	"unsafe"
)

// nameThread names the calling thread, as the real server's threads are named in /proc. It does not
// rename the main thread, and reports false for it.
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
