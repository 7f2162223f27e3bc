// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package route

import (
	"net"
	"time"
)

// setUserTimeout does nothing, because TCP_USER_TIMEOUT is specific to Linux.
func setUserTimeout(*net.TCPConn, time.Duration) error { return nil }
