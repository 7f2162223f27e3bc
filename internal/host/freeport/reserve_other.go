// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package freeport

// reserve does nothing on systems without abstract Unix sockets. There, two servers get the same
// port about once in several thousand runs.
func reserve(int) (release func(), err error) { return func() {}, nil }
