// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"syscall"
)

// Speaks reports whether anything responds at a server's address. Any reply from the server counts,
// and so does a refused connection. It sends an SSLRequest, which a server answers before
// authentication.
func Speaks(ctx context.Context, address string) bool {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) // an unreachable host is not a response
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	const wantsTLS = 80877103 // SSLRequest
	question := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, 8), wantsTLS)
	if _, err := conn.Write(question); err == nil {
		_, _ = conn.Read(make([]byte, 1)) // a closed connection also counts as a response
	}
	return ctx.Err() == nil
}
