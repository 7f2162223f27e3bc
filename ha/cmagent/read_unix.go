// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package cmagent

import (
	"errors"
	"io"
	"syscall"
	"time"
)

// Read reads the available data, and records when the socket was last empty.
func (r *reader) Read(p []byte) (int, error) {
	var n int
	var err error
	wait := r.raw.Read(func(fd uintptr) bool {
		for {
			at := time.Now()
			n, err = syscall.Read(int(fd), p)
			switch {
			case errors.Is(err, syscall.EINTR):
				continue
			case errors.Is(err, syscall.EAGAIN):
				r.empty = at
				return false
			}
			return true
		}
	})
	switch {
	case wait != nil: // the deadline passed or the connection was closed
		return 0, wait
	case err != nil:
		return 0, err
	case n == 0 && len(p) > 0:
		return 0, io.EOF
	}
	return n, nil
}

// peek checks whether the socket is empty now, without blocking.
func (r *reader) peek() error {
	return r.raw.Read(func(fd uintptr) bool {
		at := time.Now()
		var next [1]byte
		if _, _, err := syscall.Recvfrom(int(fd), next[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT); errors.Is(err, syscall.EAGAIN) {
			r.empty = at
		}
		return true
	})
}
