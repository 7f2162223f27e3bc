// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// otherTimeline is the name of the setting that selects the timeline for recovery. newestTimeline
// is its default value.
const otherTimeline, newestTimeline = "recovery_target_timeline", "latest"

// targetReached returns an error if the data is still being restored to a past point in time (for
// example, just before a table was dropped) or to an abandoned timeline. A server started as a
// member would ignore that target and replay the newest timeline to the end of the archive.
func (la *launcher) targetReached(ctx context.Context) error {
	signal, err := la.dir.RestoreSignal()
	if err != nil || signal == "" {
		return err
	}
	for _, name := range append(pgconf.TargetNames[:], otherTimeline) {
		value, err := la.programs.run(ctx, "postgres", nil, "-C", name, "-D", la.cfg.DataDir)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if value = strings.TrimSpace(value); value != "" && (name != otherTimeline || value != newestTimeline) {
			return fmt.Errorf("%w: %s has %s = '%s' and %s: empty the directory and let gausskit restore the backup (setup.restore in docs/operate/restore.md), or start the server by hand with archiving and subscriptions off (pg_ctl start -o '-c archive_mode=off -c max_logical_replication_workers=0'), so that it affects neither the archive nor the subscriptions of the cluster that was backed up; wait until its recovery has ended (recovery_target_action = promote ends it), stop it, and try again",
				ErrUnfinishedRestore, la.cfg.DataDir, name, value, signal)
		}
	}
	return nil
}

// targetArgs returns the arguments that override a recovery target which an earlier restore has left in
// postgresql.conf. A standby would stop its replay there while it keeps confirming commits, or promote itself.
func (mc *managedConfig) targetArgs(mode ha.StartMode, up ha.Upstream) (args []string) {
	signal, _ := mc.dir.RestoreSignal() // the server reports an unreadable directory
	if restoring := signal != "" && up.Address == ""; mode != ha.StartStandby || restoring {
		return nil
	}
	set := mc.conf.Effective(nil)
	for _, name := range pgconf.TargetNames {
		if set[name] != "" {
			args = append(args, "-c", name+"=")
		}
	}
	return args
}
