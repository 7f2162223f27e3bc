// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// The recovery of a crashed primary ends at the first damaged record, and so appears not to have diverged
// from its successor. Its pages can be newer than that, and so can the records after the damage, which it
// would replay once streaming has filled the gap. Only a copy can make such a member a standby.

// noteWALGap records a doubt if the data is a crashed primary's, and its WAL continues after damage.
func (cu *custodian) noteWALGap(ctx context.Context) error {
	role, err := cu.dir.LastRole()
	if err != nil || role != ha.RolePrimary || cu.gate.Marks().Doubts.Has(custody.WALGap) {
		return err
	}
	c, err := cu.control.Read(ctx)
	if err != nil || c.State == pgdata.StateShutDown {
		return err
	}
	if begin, err := cu.dir.BackupStart(); err != nil || begin.LSN != 0 {
		return err
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return nil // the server reports unreadable WAL
	}
	timeline := dir.Timeline()
	history, _ := dir.History(timeline) // without it, earlier timelines are not scanned
	found, err := dir.Log(timeline, history).Scan(ctx, c.Redo)
	if err != nil || found.Gap <= c.Redo {
		return err
	}
	return cu.gate.NoteWALGap()
}
