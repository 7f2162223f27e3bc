// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package route

import (
	"net"
	"time"
)

// On other systems than Linux, only keepalives and the kernel's own timeouts detect a dead server.

func readTCPState(*net.TCPConn) (tcpState, bool) { return tcpState{}, false }

func limitProbeInterval(*net.TCPConn, time.Duration) {}

func limitDelivery(*net.TCPConn, time.Duration) {}
