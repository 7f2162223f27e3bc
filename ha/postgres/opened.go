// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// A standby that is started by hand without standby.signal writes its own WAL on the cluster's timeline. Its
// position can then win an election, in which no upstream is there to compare the WAL with. Only the control file
// shows what happened, and only until the server is started as a standby again.

// noteOpened records a doubt if a stopped server was opened by hand.
func (cu *custodian) noteOpened(ctx context.Context) error {
	at := cu.openedAfter(ctx)
	if at == 0 || cu.gate.Marks().Doubts.Has(custody.Opened) {
		return nil
	}
	cu.log.Error("this standby's server has run as a primary without a promotion; it is not promoted without force", zap.Stringer("after", at))
	return cu.gate.NoteOpened(at)
}

// openedAfter returns the last known position of a stopped server as a standby, if it has since been a primary on
// the same timeline. Otherwise it returns 0. The server reports the files that cannot be read.
func (cu *custodian) openedAfter(ctx context.Context) ha.LSN {
	if role, err := cu.conf.ReadRole(); err != nil || role.Sync != pgconf.GuardNames { // a manager has made it a primary
		return 0
	}
	c, err := cu.control.Read(ctx)
	if err != nil || (c.State != pgdata.StateInProduction && c.State != pgdata.StateShutDown) {
		return 0
	}
	last, walDir := cu.walWatch.LastRecord(), cu.dir.Path("pg_wal")
	if last.Start == 0 || last.Start < pgdata.TimelineStart(walDir, last.Timeline) { // noted during a promotion
		return 0
	}
	if dir, err := walfile.Open(walDir, walfile.PostgreSQL); err != nil || max(dir.Timeline(), c.CurrentTimeline()) != last.Timeline {
		return 0
	}
	return last.Start
}
