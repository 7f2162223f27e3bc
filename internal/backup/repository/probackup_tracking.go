// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
)

// RecycleTracking lets the local openGauss server delete its records of the blocks that were changed before a backup
// began. Only an incremental backup that follows an earlier backup could need them, and it then becomes a full one.
// The server never deletes them by itself. The result is false if the server has not tracked that far yet.
func (s Setup) RecycleTracking(ctx context.Context, b Backup) (done bool, err error) {
	// The server would otherwise delete the file to which it still writes. One statement cannot do both: the
	// function is declared immutable, so the planner calls it whatever the condition is.
	p := probackup{s}
	passed, err := p.query(ctx, "postgres", fmt.Sprintf("SELECT 1 WHERE pg_xlog_location_diff(pg_cbm_tracked_location(), '%s') > 0", b.StartLSN), 1)
	if err != nil {
		return false, fmt.Errorf("cannot query the position of change tracking: %w", err)
	}
	if len(passed) == 0 {
		return false, nil
	}
	if _, err := p.query(ctx, "postgres", fmt.Sprintf("SELECT pg_cbm_recycle_file('%s')", b.StartLSN), 1); err != nil {
		return false, fmt.Errorf("cannot delete the files in pg_cbm from before the backup %s: %w", b.Label, err)
	}
	return true, nil
}
