// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package compare has the comparison functions that package cmp lacks.
package compare

// Bools orders false before true.
func Bools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
