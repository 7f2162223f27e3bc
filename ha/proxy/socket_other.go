// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package proxy

import (
	"io"
	"net"
)

// fastIO returns c unchanged, because only Linux has a cheaper way to read and write a socket.
func fastIO(c net.Conn) io.ReadWriter { return c }
