// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"cmp"

	"github.com/gausskit/gausskit/internal/engine"
)

// CheckVolumes returns an error if a tablespace or the WAL directory is missing, or if a tablespace is from
// a different time than the data directory.
func (d *Dir) CheckVolumes() error {
	return cmp.Or(engine.CheckVolumes(d.DataDir, "pg_wal"), d.checkMarks())
}
