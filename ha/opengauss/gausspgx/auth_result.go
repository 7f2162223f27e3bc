// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"encoding/binary"
	"io"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// invalidPassword is the SQLSTATE that both openGauss and PostgreSQL return for a wrong password.
const invalidPassword = "28P01"

// authResultReader passes the messages of a SCRAM exchange to pgx one at a time. If the server
// rejects the password, the reader returns the same error as the other authentication methods, so
// that callers can test for one error with both openGauss and PostgreSQL.
type authResultReader struct {
	r     io.Reader
	user  string
	ready []byte // unread part of the current message
	err   error  // returned after the current message has been read
	done  bool   // the password was accepted, or the exchange is not recognized
}

func (v *authResultReader) Read(p []byte) (int, error) {
	if len(v.ready) == 0 {
		if v.err != nil {
			return 0, v.err
		}
		if v.done {
			return v.r.Read(p)
		}
		v.next()
		if len(v.ready) == 0 {
			return 0, v.err
		}
	}
	n := copy(p, v.ready)
	v.ready = v.ready[n:]
	return n, nil
}

// next reads one complete message.
func (v *authResultReader) next() {
	var header [5]byte
	n, err := io.ReadFull(v.r, header[:])
	v.ready = header[:n]
	if err != nil {
		v.err = err
		return
	}
	size := int64(binary.BigEndian.Uint32(header[1:])) - 4
	if size < 0 || size > maxMessage {
		v.done = true // pgx reports the invalid message
		return
	}
	body := make([]byte, size)
	n, v.err = io.ReadFull(v.r, body)
	v.ready = append(v.ready, body[:n]...)
	if v.err != nil {
		return
	}
	switch header[0] {
	case 'R': // an authentication message; code 0 means success
		v.done = size >= 4 && binary.BigEndian.Uint32(body) == 0
	case 'E':
		v.done = true
		var msg pgproto3.ErrorResponse
		if msg.Decode(body) == nil && msg.Code == invalidPassword {
			v.ready, v.err = nil, &refusedSCRAM{
				WrongPasswordError: &WrongPasswordError{User: v.user, Method: MethodSCRAM, Err: pgconn.ErrorResponseToPgError(&msg)},
			}
		}
	}
}

// refusedSCRAM wraps a WrongPasswordError so that pgx treats it as a timeout. After any other read
// error, pgx would open a second connection to send a needless cancel request, and would close the
// first connection in the background. After a timeout, pgx leaves the connection for its connect
// function to close. Timeout returns true only on the first call, which comes from pgx, so
// applications do not see a timeout.
type refusedSCRAM struct {
	*WrongPasswordError
	asked bool
}

// Timeout implements net.Error.
func (e *refusedSCRAM) Timeout() bool {
	first := !e.asked
	e.asked = true
	return first
}

// Temporary implements net.Error.
func (e *refusedSCRAM) Temporary() bool { return false }

// Unwrap returns the wrapped WrongPasswordError, for errors.As.
func (e *refusedSCRAM) Unwrap() error { return e.WrongPasswordError }
