// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package freeport

import (
	"fmt"
	"net"
)

// reserve does nothing on systems without abstract Unix sockets. There, two servers get the same
// port about once in several thousand runs.
func reserve(int) (release func(), err error) { return func() {}, nil }

// probe fails if a program that does not use this package is listening on the port.
func probe(port int) error {
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	return l.Close()
}
