// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libdms

import "github.com/gausskit/gausskit/internal/clib"

// Library is a placeholder for builds without cgo and for systems other than Linux. DMS runs only
// on Linux.
type Library struct{}

// Open returns clib.ErrNoCgo.
func Open(string) (*Library, error) { return nil, clib.ErrNoCgo }

// Name and the other methods are never called, because Open always fails.
func (*Library) Name() string { return "" }

// Version is never called, because Open always fails.
func (*Library) Version() int { return 0 }

// Build is never called, because Open always fails.
func (*Library) Build() string { return "" }

// Memory is never called, because Open always fails.
func (*Library) Memory(Sizes) (Answer, error) { return Answer{}, clib.ErrNoCgo }
