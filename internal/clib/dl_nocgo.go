// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !unix

package clib

// Enabled reports whether libraries can be opened, which requires cgo and Unix.
const Enabled = false

type handle struct{}

func open(string) (handle, error) { return handle{}, ErrNoCgo }

func provide(string) bool { return false }

func (handle) lookup(string) Func { return nil }

func (handle) close() error { return nil }
