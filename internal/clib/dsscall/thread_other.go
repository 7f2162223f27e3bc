// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package dsscall

// isMainThread is a stub, because libdssapi exists only for Linux.
func isMainThread() bool { return false }
