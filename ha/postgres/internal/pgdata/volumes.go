// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import "github.com/gausskit/gausskit/internal/engine"

// CheckVolumes returns an error if a tablespace or the WAL directory is missing.
func (d *Dir) CheckVolumes() error { return engine.CheckVolumes(d.DataDir, "pg_wal") }
