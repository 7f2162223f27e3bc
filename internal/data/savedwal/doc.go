// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package savedwal preserves WAL that would be lost when a member is rewound or cloned again. It
// copies that WAL out of the data directory, counts the committed transactions in it, and removes
// old copies. Both engines use this package to implement ha.WALSaver.
package savedwal
