// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// checkHasConfirmed returns the gate's verdict on a stopped server that had flushed its WAL up to a position.
func (cu *custodian) checkHasConfirmed(ctx context.Context, confirmed ha.LSN) error {
	if confirmed == 0 {
		return nil
	}
	c, err := cu.control.Read(ctx)
	if err != nil {
		return err
	}
	if last := cu.local.seen.Load(); last != nil && last.wrote(c.SystemID, c.Timeline) {
		confirmed = max(confirmed, last.o.LSN) // a standby without a manager reports no position
	}
	if c.Redo >= confirmed {
		return nil
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(dir.Segments, func(s walfile.Segment) bool { return s.Timeline > c.Timeline }) {
		return nil // the checkpoint precedes the promotion, so the WAL spans timelines
	}
	end, intact, err := dir.Log(c.Timeline, nil).Reach(ctx, c.Redo, confirmed)
	if err != nil || intact {
		return err
	}
	role, _ := cu.dir.LastRole()
	return cu.gate.CheckOwnWAL(gate.OwnWAL{Confirmed: confirmed, End: end, CrashedPrimary: role == ha.RolePrimary && c.State != pgdata.StateShutDown})
}

// checkReplaysConfirmed is like checkHasConfirmed for a server that was started in recovery, as after
// a backup was unpacked into its data directory. It stops the server if the check fails.
func (fo *follower) checkReplaysConfirmed(ctx context.Context, confirmed ha.LSN) error {
	if confirmed == 0 {
		return nil
	}
	end, err := fo.endOfWAL(ctx)
	if err != nil {
		return err
	}
	if err := fo.gate.CheckOwnWAL(gate.OwnWAL{Confirmed: confirmed, End: end.LSN}); err != nil {
		return errors.Join(err, fo.launcher.stop(ctx, ha.StopFast))
	}
	return nil
}

// wrote reports whether the observation shows a primary of this database and timeline.
func (l *lastObservation) wrote(systemID string, timeline uint32) bool {
	return l.o.Writable && l.o.SystemID == systemID && l.o.Timeline == timeline
}
