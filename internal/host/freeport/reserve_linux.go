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
