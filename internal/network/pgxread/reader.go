// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgxread

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
)

// Wrap returns the reader to use in pgconn.Config.BuildFrontend. Wrapping a reader twice has no effect.
func Wrap(r io.Reader) io.Reader {
	if _, wrapped := r.(*reader); wrapped {
		return r
	}
	return &reader{from: r}
}

type reader struct {
	from   io.Reader
	failed error
}

// Read implements [io.Reader].
func (r *reader) Read(p []byte) (int, error) {
	if r.failed != nil {
		return 0, r.failed
	}
	n, err := r.from.Read(p)
	if network, ok := errors.AsType[net.Error](err); err == nil || (ok && network.Timeout()) {
		return n, err
	}
	r.failed = err
	if err == io.EOF {
		r.failed = io.ErrUnexpectedEOF // as pgx would report it
	}
	if n > 0 {
		return n, nil
	}
	return 0, &firstFailure{cause: r.failed}
}

// firstFailure is a [net.Error] that is a timeout only for the first caller that asks, which is the peek.
type firstFailure struct {
	cause error
	asked atomic.Bool
}

func (f *firstFailure) Error() string   { return f.cause.Error() }
func (f *firstFailure) Unwrap() error   { return f.cause }
func (f *firstFailure) Timeout() bool   { return !f.asked.Swap(true) }
func (f *firstFailure) Temporary() bool { return false }
