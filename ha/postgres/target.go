// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// targetNames are the settings that end a recovery before the end of the archive.
var targetNames = [...]string{ // read-only
	"recovery_target", "recovery_target_name", "recovery_target_time", "recovery_target_lsn", "recovery_target_xid",
}

// restoring names the signal file of data that was prepared for a restore which has not
// ended, and is empty for other data. The server removes recovery.signal when it ends.
// Some backup programs write standby.signal for a restore as well: then the data have it
// together with the backup's label, which the server removes soon after its first start.
func (e *Engine) restoring() (signal string, err error) {
	if there, err := engine.Exists(e.path(recoverySignal)); there || err != nil {
		return recoverySignal, err
	}
	for _, name := range []string{standbySignal, backupLabel} {
		if there, err := engine.Exists(e.path(name)); !there || err != nil {
			return "", err
		}
	}
	return standbySignal, nil
}

// otherTimeline is the setting that leads a recovery away from the newest timeline, and its
// usual value.
const otherTimeline, newestTimeline = "recovery_target_timeline", "latest"

// targetReached refuses data that somebody restores to a moment in the past, for
// instance to that before a table was dropped, or along a timeline that was left. Started
// as a member it would go on to the end of the archive, by the newest timeline.
func (e *Engine) targetReached(ctx context.Context) error {
	signal, err := e.restoring()
	if err != nil || signal == "" {
		return err
	}
	for _, name := range append(targetNames[:], otherTimeline) {
		value, err := e.tool(ctx, "postgres", nil, "-C", name, "-D", e.cfg.DataDir)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if value = strings.TrimSpace(value); value != "" && (name != otherTimeline || value != newestTimeline) {
			return fmt.Errorf("%w: %s has %s = '%s' and %s: start the server by hand with archiving off (pg_ctl start -o '-c archive_mode=off'), or it adds its timeline to the archive of the cluster that was backed up; wait until its recovery has ended (it does with recovery_target_action = promote), stop it, and try again",
				ErrUnfinishedRestore, e.cfg.DataDir, name, value, signal)
		}
	}
	return nil
}
