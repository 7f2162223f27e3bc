// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package savedwal copies the WAL that a rewind or a new copy would destroy into a directory
// outside the data directory, counts its committed transactions, and removes old copies. Both
// engines implement ha.WALSaver with it.
package savedwal
