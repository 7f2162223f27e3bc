// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import "syscall"

// isMainThread reports whether the caller runs on the process's main thread.
func isMainThread() bool { return syscall.Gettid() == syscall.Getpid() }
