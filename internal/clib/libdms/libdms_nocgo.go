// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libdms

import "github.com/gausskit/gausskit/internal/clib"

// Library is unavailable without cgo and on systems other than Linux, which DMS does not support.
type Library struct{}

// Open returns clib.ErrNoCgo.
func Open(string) (*Library, error) { return nil, clib.ErrNoCgo }

// Name is never called, like the other methods, because Open fails.
func (*Library) Name() string { return "" }

// Version is not called.
func (*Library) Version() int { return 0 }

// Build is not called.
func (*Library) Build() string { return "" }

// Memory is not called.
func (*Library) Memory(Sizes) (Answer, error) { return Answer{}, clib.ErrNoCgo }
