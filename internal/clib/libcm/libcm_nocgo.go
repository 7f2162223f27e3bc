// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libcm

import "github.com/gausskit/gausskit/internal/clib"

// Library is unavailable without cgo and on systems other than Linux.
type Library struct{}

// Open returns clib.ErrNoCgo.
func Open(string) (*Library, error) { return nil, clib.ErrNoCgo }

// Init is a stub that is never called, because Open fails without cgo.
func (*Library) Init(uint32, string) int { return -1 }

// Stats is a stub that is never called, because Open fails without cgo.
func (*Library) Stats() string { return "" }

// Lock is a stub that is never called, because Open fails without cgo.
func (*Library) Lock(string) int { return 1 }

// Unlock is a stub that is never called, because Open fails without cgo.
func (*Library) Unlock(string) int { return 1 }

// Owner is a stub that is never called, because Open fails without cgo.
func (*Library) Owner(string) (uint32, int) { return 0, 1 }

// Transfer is a stub that is never called, because Open fails without cgo.
func (*Library) Transfer(string, uint32) int { return 1 }
