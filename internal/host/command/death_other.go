// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package command

import "syscall"

// dieWithParent does nothing outside Linux.
func dieWithParent(*syscall.SysProcAttr) {}

// onOwnThread is onThread outside Linux, where no setup changes a thread.
func onOwnThread(f func() error) error { return onThread(f) }
