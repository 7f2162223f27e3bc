// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && !linux

package mysqltest

import "syscall"

func dieWithParent() *syscall.SysProcAttr { return nil }
