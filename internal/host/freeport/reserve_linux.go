// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package freeport

import (
	"fmt"
	"syscall"
)

// reserve binds an abstract Unix socket as a lock on the port, which itself stays free for the
// server. The descriptor is leaked on purpose, so the kernel releases the lock when the process
// exits.
func reserve(port int) (release func(), err error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot create a socket: %w", err)
	}
	release = func() { _ = syscall.Close(fd) }
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: fmt.Sprintf("@gausskit-test-port-%d", port)}); err != nil {
		release()
		return nil, fmt.Errorf("cannot reserve port %d: %w", port, err)
	}
	return release, nil
}

// probe fails if a program that does not use this package is listening on the port. It binds without
// listening, because a child process that is being started keeps the socket open until its exec. With
// SO_REUSEADDR, only a listening socket would block the server.
func probe(port int) error {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("cannot create a socket: %w", err)
	}
	defer syscall.Close(fd)
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return fmt.Errorf("cannot set SO_REUSEADDR: %w", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return fmt.Errorf("cannot bind port %d: %w", port, err)
	}
	return nil
}
