// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// targetNames lists the settings that stop recovery before the end of the archive.
var targetNames = [...]string{ // read-only
	"recovery_target", "recovery_target_name", "recovery_target_time", "recovery_target_lsn", "recovery_target_xid",
}

// restoring returns the signal file of an unfinished restore, or "" for other data. The server
// removes recovery.signal when the restore ends. Some backup tools use standby.signal instead; such
// data also has a backup_label, which the server removes soon after its first start.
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

// otherTimeline is the setting that can direct recovery to an older timeline; newestTimeline is its
// default.
const otherTimeline, newestTimeline = "recovery_target_timeline", "latest"

// targetReached rejects data that is being restored to a past point in time, such as just before a
// table was dropped, or along an abandoned timeline. As a member, it would replay the newest
// timeline to the end of the archive.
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
