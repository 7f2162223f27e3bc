// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"encoding/binary"
	"errors"
)

// A request consists of these Call fields: Op, Flags and Handle (32 bits each); the lengths of the
// strings A and B (16 bits each); X and Y (64 bits each); and the two strings.
//
// A response consists of its kind and error code (32 bits each); Result.N and the data length (64
// bits each); and the error text or data. File data and directory listings are passed separately,
// in the shared data buffer.
//
// Numbers are little-endian. Both processes must use the same protocolVersion.
const (
	protocolVersion = 3
	requestHead     = 32
	answerHead      = 24
	maxMessage      = 8192
	maxInline       = maxMessage - answerHead

	// opMore requests the rest of a directory listing, starting at X.
	opMore = NumOps
)

var errMessage = errors.New("dsscall: malformed message")

const (
	kindOK uint32 = iota
	kindFailed
	kindMissing
)

func appendRequest(b []byte, c Call) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Op))
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Flags))
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Handle))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.A)))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.B)))
	b = binary.LittleEndian.AppendUint64(b, uint64(c.X))
	b = binary.LittleEndian.AppendUint64(b, uint64(c.Y))
	b = append(b, c.A...)
	return append(b, c.B...)
}

func parseRequest(b []byte) (Call, error) {
	if len(b) < requestHead {
		return Call{}, errMessage
	}
	n, m := int(binary.LittleEndian.Uint16(b[12:])), int(binary.LittleEndian.Uint16(b[14:]))
	c := Call{
		Op:     Op(binary.LittleEndian.Uint32(b)),
		Flags:  int32(binary.LittleEndian.Uint32(b[4:])),
		Handle: int32(binary.LittleEndian.Uint32(b[8:])),
		X:      int64(binary.LittleEndian.Uint64(b[16:])),
		Y:      int64(binary.LittleEndian.Uint64(b[24:])),
	}
	b = b[requestHead:]
	if len(b) != n+m || c.Op > opMore {
		return Call{}, errMessage
	}
	c.A, c.B = string(b[:n]), string(b[n:])
	return c, nil
}

// appendAnswer encodes a response. Data longer than maxInline is omitted, because it is passed
// through the shared data buffer instead.
func appendAnswer(b []byte, r Result) []byte {
	kind := kindOK
	body := r.Data
	switch {
	case r.Missing:
		kind, body = kindMissing, []byte(r.Text)
	case r.Failed:
		kind, body = kindFailed, []byte(r.Text)
	}
	b = binary.LittleEndian.AppendUint32(b, kind)
	b = binary.LittleEndian.AppendUint32(b, uint32(r.Code))
	b = binary.LittleEndian.AppendUint64(b, uint64(r.N))
	b = binary.LittleEndian.AppendUint64(b, uint64(len(body)))
	if len(body) <= maxInline {
		b = append(b, body...)
	}
	return b
}

// parseAnswer decodes a response. If the data was passed through the shared data buffer, inSlot is
// the length of that data.
func parseAnswer(b []byte) (r Result, inSlot int64, err error) {
	if len(b) < answerHead {
		return Result{}, 0, errMessage
	}
	kind := binary.LittleEndian.Uint32(b)
	r.Code = int32(binary.LittleEndian.Uint32(b[4:]))
	r.N = int64(binary.LittleEndian.Uint64(b[8:]))
	size := binary.LittleEndian.Uint64(b[16:])
	body := b[answerHead:]
	if kind > kindMissing || r.N < 0 || size > 1<<40 || size <= maxInline && uint64(len(body)) != size || size > maxInline && len(body) != 0 {
		return Result{}, 0, errMessage
	}
	r.Failed, r.Missing = kind != kindOK, kind == kindMissing
	switch {
	case r.Failed && size > maxInline:
		return Result{}, 0, errMessage
	case r.Failed:
		r.Text = string(body)
	case size > maxInline:
		return r, int64(size), nil
	case size > 0:
		r.Data = append(r.Data, body...)
	}
	return r, 0, nil
}

// greeting is the message that the helper sends after it has received the settings.
type greeting struct {
	Version int
	Library string // description of the library version
	Problem string // why the library cannot be used
	// Unsupported is true if the problem matches errors.ErrUnsupported.
	Unsupported bool
}

// problem is the error that a helper reports in its greeting.
type problem struct {
	text        string
	unsupported bool
}

func (p *problem) Error() string { return "dsscall: helper: " + p.text }

func (p *problem) Is(target error) bool { return p.unsupported && target == errors.ErrUnsupported }
