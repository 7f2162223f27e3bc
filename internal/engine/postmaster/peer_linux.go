// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"
)

// Peer returns the process that listens at the other end of a Unix socket, and the name of its program. The results are
// zero if they are unknown, as in another PID namespace.
func Peer(conn net.Conn) (pid int, program string) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0, ""
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, ""
	}
	_ = raw.Control(func(fd uintptr) { // after an error, pid stays 0
		if peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
			pid = int(peer.Pid)
		}
	})
	program, _ = programName(pid)
	return pid, program
}

// MayRun reports whether any process runs a program. It returns true if the processes cannot be listed.
func MayRun(program string) bool {
	entries, err := os.ReadDir("/proc")
	return err != nil || slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		pid, _ := strconv.Atoi(e.Name()) // 0 names no process
		name, _ := programName(pid)
		return name == program && Alive(pid)
	})
}
