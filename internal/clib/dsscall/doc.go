// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dsscall executes libdssapi calls, either in this process on locked threads ([Pool]) or in
// a helper process ([Helper], [Serve]).
//
// A [Call] is one library function with its arguments, and a [Result] is its outcome, including any
// error. The binding ([Library], [Thread]) is in internal/clib/libdss. This package contains no C,
// so a program built without cgo can use a helper built with it.
//
// # The helper
//
// Each helper thread has a mailbox for requests and responses, and a slot for the data of reads and
// writes, both in memory shared by the two processes. A receiver spins on the mailbox briefly, as
// long as that pays off, and then sleeps until a byte arrives on the thread's socket. Back-to-back
// calls therefore need no system call. The thread calls the library directly.
//
// A control socket carries the settings and keeps the helper alive: when it closes, the helper
// exits regardless of what its threads are doing. Log lines use another socket.
package dsscall
