// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package tablespace

// lacksRoom is always false outside Linux.
func lacksRoom(string, uint64) bool { return false }
