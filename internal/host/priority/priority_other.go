// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package priority

// Raise does nothing on this operating system.
func Raise() (stop func()) { return func() {} }

// Reset does nothing on this operating system.
func Reset() {}

// RaiseProcess does nothing on this operating system.
func RaiseProcess(int) {}

// FavorProcess does nothing on this operating system.
func FavorProcess(int) {}

// LowerProcess does nothing on this operating system.
func LowerProcess(int) {}
