// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"syscall"
)

// takeOver redirects standard output and error to a file, so that the reader of gs_ctl's output
// sees EOF.
func takeOver(f *os.File) error {
	for fd := 1; fd <= 2; fd++ {
		if err := syscall.Dup3(int(f.Fd()), fd, 0); err != nil {
			return err
		}
	}
	return nil
}
