// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package history determines how much WAL two histories of timelines share. The engines, the election, the
// restore and the topology monitor all use [Compare].
//
// Equal histories do not prove equal WAL: a restored server that is started by hand writes new records on its old
// timeline. Package custody therefore also considers a comparison of the records.
package history
