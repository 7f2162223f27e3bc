// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deadlink

import (
	"net"
	"os"
	"strconv"
	"syscall"
	"time"
)

const tcpUserTimeout = 18 // TCP_USER_TIMEOUT, which package syscall does not define on all architectures

// Limit makes the kernel close a connection when the other host has acknowledged nothing for the given time, even if the
// connection is idle. A slow process does not cause that, unless it lets its receive buffer fill up. See tcp(7).
func Limit(conn net.Conn, silence time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { limit(int(fd), silence) }) // fails only if the connection is closed
	}
}

// LimitAll applies [Limit] to all connections that this process has now. It is for libraries that do not expose theirs.
func LimitAll(silence time.Duration) {
	entries, _ := os.ReadDir("/proc/self/fd") // the caller repeats the call
	for _, e := range entries {
		if fd, err := strconv.Atoi(e.Name()); err == nil {
			limit(fd, silence)
		}
	}
}

// limit ignores anything but a TCP connection to another host, so it does no harm if the descriptor has been closed or reused.
func limit(fd int, silence time.Duration) {
	if !leavesHost(fd) {
		return
	}
	const probeSeconds = 1
	for _, option := range []struct{ level, name, value int }{
		{syscall.IPPROTO_TCP, tcpUserTimeout, int(silence.Milliseconds())},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, probeSeconds},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, probeSeconds},
		{syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, 1},
	} {
		if err := syscall.SetsockoptInt(fd, option.level, option.name, option.value); err != nil {
			return
		}
	}
}

func leavesHost(fd int) bool {
	remote, err := syscall.Getpeername(fd)
	if err != nil {
		return false
	}
	local, err := syscall.Getsockname(fd)
	return err == nil && !ipOf(remote).IsLoopback() && !ipOf(remote).Equal(ipOf(local))
}

func ipOf(address syscall.Sockaddr) net.IP {
	switch a := address.(type) {
	case *syscall.SockaddrInet4:
		return a.Addr[:]
	case *syscall.SockaddrInet6:
		return a.Addr[:]
	}
	return nil
}
