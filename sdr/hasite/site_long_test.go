// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hasite_test

// there returns the site that currently accepts writes.
func (l *lab) there() *cluster {
	if l.writable(l.north) {
		return l.north
	}
	return l.south
}
