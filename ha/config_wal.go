// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/wal"

// LSN is a byte position in the write-ahead log: see [wal.LSN].
type LSN = wal.LSN

// Bytes is a number of bytes, such as a lag limit: 16 * ha.MiB. See [wal.Bytes].
type Bytes = wal.Bytes

// Size units for expressing limits, as in 16 * MiB.
const (
	KiB = wal.KiB
	MiB = wal.MiB
	GiB = wal.GiB
)

// ParseLSN reads the form X/Y: one to eight hexadecimal digits on each side.
func ParseLSN(s string) (LSN, error) { return wal.ParseLSN(s) }

// ParseBytes reads a whole number with an optional unit, as [wal.ParseBytes] does.
func ParseBytes(s string) (Bytes, error) { return wal.ParseBytes(s) }
