// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libcm

import "github.com/gausskit/gausskit/internal/clib"

// Library is unavailable without cgo and on systems other than Linux.
type Library struct{}

// Open returns clib.ErrNoCgo.
func Open(string) (*Library, error) { return nil, clib.ErrNoCgo }

// Init is never called, like the other methods, because Open fails.
func (*Library) Init(uint32, string) int { return -1 }

// Stats is not called.
func (*Library) Stats() string { return "" }

// Lock is not called.
func (*Library) Lock(string) int { return 1 }

// Unlock is not called.
func (*Library) Unlock(string) int { return 1 }

// Owner is not called.
func (*Library) Owner(string) (uint32, int) { return 0, 1 }

// Transfer is not called.
func (*Library) Transfer(string, uint32) int { return 1 }
