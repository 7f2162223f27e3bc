// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"math"
	"net"
	"syscall"
	"time"
	"unsafe"
)

// Socket options that package syscall does not define on all architectures.
const (
	tcpUserTimeout = 18 // TCP_USER_TIMEOUT
	tcpRTOMax      = 44 // TCP_RTO_MAX_MS, since Linux 6.15
)

// readTCPState returns the state of a connection, or false if it is closed.
func readTCPState(c *net.TCPConn) (state tcpState, ok bool) {
	var info syscall.TCPInfo
	control(c, func(fd uintptr) {
		size := uint32(syscall.SizeofTCPInfo)
		_, _, errno := syscall.Syscall6(sysGetsockopt, fd, syscall.IPPROTO_TCP, syscall.TCP_INFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
		ok = errno == 0
	})
	return tcpState{int(info.Retransmits), int(info.Probes), time.Duration(info.Last_ack_recv) * time.Millisecond}, ok
}

// limitProbeInterval limits the interval between window probes, which otherwise grows to two minutes.
func limitProbeInterval(c *net.TCPConn, interval time.Duration) {
	setMilliseconds(c, tcpRTOMax, interval)
}

// limitDelivery limits how long the kernel tries to deliver data that is unsent when c is closed.
func limitDelivery(c *net.TCPConn, timeout time.Duration) {
	setMilliseconds(c, tcpUserTimeout, timeout)
}

func setMilliseconds(c *net.TCPConn, option int, value time.Duration) {
	control(c, func(fd uintptr) {
		// The kernel's default applies if it lacks the option, or if the value is out of range.
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, option, int(min(value.Milliseconds(), math.MaxInt32)))
	})
}

// control calls f with the connection's descriptor, unless the connection is closed.
func control(c *net.TCPConn, f func(fd uintptr)) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(f) // fails only if the connection is closed
	}
}
