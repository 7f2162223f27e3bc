// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package openfiles

import (
	"fmt"
	"syscall"
)

// ceiling is above the 640,000 that openGauss's installer demands. Some programs close every possible descriptor, which
// takes minutes without a limit.
const ceiling = 1 << 20

// Raise raises the soft limit to the hard one. Go does that for its own process, but gives its children the inherited
// limit, which is 1,024 in most shells and containers. openGauss is a single process that does not raise it.
func Raise() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the limit of open files: %w", err)
	}
	limit.Cur = min(limit.Max, ceiling)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("raise the limit of open files to %d: %w", limit.Cur, err)
	}
	return nil
}
