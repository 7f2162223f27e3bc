// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"encoding/binary"
	"io"
)

// Codes that take the place of the protocol version in a client's first packets. See "Message Formats"
// in PostgreSQL's manual; openGauss uses the same ones.
const (
	cancelCode = 80877102
	sslCode    = 80877103
	gssCode    = 80877104

	headerSize    = 8     // the length and the code
	maxCancelSize = 10000 // the server's limit. Protocol 3.0 has 16 bytes, and 3.2 up to 268
)

// TLS record types (RFC 8446, section 5.1).
const (
	tlsHandshake       = 22
	tlsApplicationData = 23
)

// opening is the start of what a client sends before its login: a whole cancel request, a whole request
// for encryption, or the first bytes of anything else.
type opening []byte

// readOpening reads an opening. After an error, it returns the bytes that it has read.
func readOpening(r io.Reader) (opening, error) {
	o := make(opening, headerSize)
	// A length starts with a zero byte. Other data is not held back until a whole header has arrived.
	if n, err := io.ReadFull(r, o[:1]); err != nil || o[0] != 0 {
		return o[:n], err
	}
	if n, err := io.ReadFull(r, o[1:]); err != nil {
		return o[:1+n], err
	}
	size := binary.BigEndian.Uint32(o)
	if o.code() != cancelCode || size <= headerSize || size > maxCancelSize {
		return o, nil
	}
	o = append(o, make([]byte, size-headerSize)...)
	n, err := io.ReadFull(r, o[headerSize:])
	return o[:headerSize+n], err
}

// code returns the request code, or 0 if the header is incomplete.
func (o opening) code() uint32 {
	if len(o) < headerSize {
		return 0
	}
	return binary.BigEndian.Uint32(o[4:])
}

func (o opening) complete() bool {
	return len(o) >= headerSize && binary.BigEndian.Uint32(o) == uint32(len(o))
}

func (o opening) cancels() bool { return o.complete() && o.code() == cancelCode && len(o) > headerSize }

// negotiates reports whether the client asks for encryption. If the server declines, the client sends
// another opening on the same connection.
func (o opening) negotiates() bool {
	return o.complete() && (o.code() == sslCode || o.code() == gssCode)
}

func (o opening) startsTLS() bool { return len(o) > 0 && o[0] == tlsHandshake }
