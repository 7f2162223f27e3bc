// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libdcf

import (
	"iter"

	"github.com/gausskit/gausskit/internal/clib"
)

// Library is unavailable without cgo and on systems other than Linux, which DCF does not support.
// Open fails, so the methods are never called.
type Library struct{}

// Open returns clib.ErrNoCgo.
func Open(string, bool) (*Library, error) { return nil, clib.ErrNoCgo }

// Version returns "".
func (*Library) Version() string { return "" }

// Missing returns clib.ErrNoCgo.
func (*Library) Missing(string) error { return clib.ErrNoCgo }

// Do fails.
func (*Library) Do(Call) Result { return Result{Ret: -1} }

// Skip does nothing.
func (*Library) Skip(int, uint64) {}

// Take yields no events.
func (*Library) Take(int) (iter.Seq[Event], bool) { return func(func(Event) bool) {}, false }

// CloseEvents does nothing.
func (*Library) CloseEvents() {}

// Release does nothing.
func (*Library) Release() {}
