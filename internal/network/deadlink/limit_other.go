// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package deadlink

import (
	"net"
	"time"
)

// Limit has an effect only on Linux.
func Limit(net.Conn, time.Duration) {}

// LimitAll has an effect only on Linux.
func LimitAll(time.Duration) {}
