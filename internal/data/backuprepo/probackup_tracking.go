// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backuprepo

import (
	"context"
	"fmt"
)

// RecycleTracking lets the local openGauss server delete its records of the blocks that were changed before a backup
// began. Only an incremental backup that follows an earlier backup could need them, and it then becomes a full one.
// The server never deletes them by itself. The result is false if the server has not tracked that far yet.
func (s Setup) RecycleTracking(ctx context.Context, b Backup) (done bool, err error) {
	// The server would otherwise delete the file to which it still writes.
	statement := fmt.Sprintf("SELECT pg_cbm_recycle_file('%s') WHERE pg_xlog_location_diff(pg_cbm_tracked_location(), '%[1]s') > 0", b.StartLSN)
	rows, err := probackup{s}.query(ctx, "postgres", statement, 1)
	if err != nil {
		return false, fmt.Errorf("cannot delete the files in pg_cbm from before the backup %s: %w", b.Label, err)
	}
	return len(rows) > 0, nil
}
