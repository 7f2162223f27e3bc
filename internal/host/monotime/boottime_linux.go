// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package monotime

import (
	"syscall"
	"time"
	"unsafe"
)

const clockBoottime = 7 // CLOCK_BOOTTIME, linux/time.h

// boottime reads the clock that keeps running while the machine is suspended.
func boottime() (time.Duration, bool) {
	var ts syscall.Timespec
	// RawSyscall is safe because the call does not block. Its lower overhead matters because the call
	// is made several times per decision.
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&ts)), 0)
	return time.Duration(ts.Nano()), errno == 0
}
