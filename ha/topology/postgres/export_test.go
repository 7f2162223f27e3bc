// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

// LimitSavedWAL lowers the size of the WAL that is saved before a rewind.
func (d *Driver) LimitSavedWAL(bytes int64) { d.savedWALSize = bytes }
