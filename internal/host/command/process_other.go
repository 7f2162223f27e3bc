// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package command

import (
	"syscall"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// attributes is never called, because Run and Detach fail on this platform.
func (Cmd) attributes(bool) *syscall.SysProcAttr { return nil }

// Reap is unsupported on this platform.
func Reap(string, int) (ended bool, err error) { return false, posix.Require() }
