// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !386

package route

import "syscall"

const sysGetsockopt = syscall.SYS_GETSOCKOPT
