// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import (
	"runtime"
	"syscall"
)

// dieWithParent makes the kernel kill the program when this process dies, so that an orphaned tool
// cannot rewind a data directory that another manager has taken over.
func dieWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }

// onOwnThread is like onThread, but the thread ends afterwards. It is never the main thread, which cannot end,
// and which /proc/self describes.
func onOwnThread(f func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		if syscall.Gettid() != syscall.Getpid() {
			done <- f()
			return
		}
		defer runtime.UnlockOSThread()
		done <- onOwnThread(f)
	}()
	return <-done
}
