// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package table holds the rows of the simulated gaussdb. Tables are in memory and are rebuilt from
// the WAL. Rows are versioned by WAL position, so that a reader sees only changes that are
// sufficiently replicated.
//
// One transaction writes at a time. Its changes carry the position Writing
// until it commits.
package table
