// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package xlog is the write-ahead log of the simulated gaussdb: one file of records with positions,
// terms and a hash chain. It is written before anything else and read back after a crash.
//
// As in openGauss, a position (LSN) refers to the byte after a record. The chain shows whether two
// logs are equal up to a position: two servers with the same hash at that position have the same
// records.
package xlog
