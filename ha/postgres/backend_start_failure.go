// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net"

	"github.com/jackc/pgx/v5/pgconn"
)

// A server that cannot fork a backend (process limit, out of memory) reports the error in the
// protocol used before version 7.4: an E followed by text, with no length or error code
// (report_fork_failure_to_client in postmaster.c). A client that expects the current protocol reads
// this as a truncated message that is gigabytes long, and would mistake the server for
// unresponsive.

// detectForkFailure wraps conn so that a server's report of a failed fork is returned as an error
// that contains the server's text.
func detectForkFailure(_ context.Context, _ *pgconn.Config, conn net.Conn) (net.Conn, error) {
	return &forkFailureReader{Conn: conn}, nil
}

type forkFailureReader struct {
	net.Conn
	inspected bool
}

// Read inspects the first bytes received. The server sends the whole message at once.
func (r *forkFailureReader) Read(b []byte) (int, error) {
	n, err := r.Conn.Read(b)
	const header, limit = 5, 30000 // the limit that libpq uses for the length of an error
	if r.inspected || n < header {
		return n, err
	}
	r.inspected = true
	if length := binary.BigEndian.Uint32(b[1:header]); b[0] != 'E' || length <= limit {
		return n, err
	}
	text, _, _ := bytes.Cut(b[1:n], []byte{0})
	return 0, &pgconn.PgError{Severity: "FATAL", Code: codeNoResources, Message: string(bytes.TrimSpace(text))}
}

// Write handles a server that rejected and closed the connection before the startup message was
// sent. The server's error message can still be read.
func (r *forkFailureReader) Write(b []byte) (int, error) {
	n, err := r.Conn.Write(b)
	if err != nil && !r.inspected {
		var refusal *pgconn.PgError
		if _, output := r.Read(make([]byte, 1024)); errors.As(output, &refusal) {
			return n, refusal
		}
	}
	return n, err
}
