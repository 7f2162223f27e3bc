// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysqltest

import "syscall"

// dieWithParent keeps a test that times out from leaving servers behind.
func dieWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
