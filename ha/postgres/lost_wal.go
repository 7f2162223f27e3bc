// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The recovery of a crashed primary ends at the first damaged record, and so appears not to have diverged
// from its successor. Its pages can be newer than that, and so can the records after the damage, which it
// would replay once streaming has filled the gap. Only a copy can make such a member a standby.

// lostWALMarker is a file in the data directory. pg_basebackup and pg_rewind skip its name.
const lostWALMarker = "pgsql_tmp.lost-wal"

// The contents of lostWALMarker.
const (
	// walHasGap can also result from a write that a power loss interrupted, so the member may be promoted.
	walHasGap = "gap"
	// walIsShort means that flushed WAL is missing.
	walIsShort = "short"
)

func (e *Engine) lostWAL() string {
	text, _ := os.ReadFile(e.dir.Path(lostWALMarker)) // normally absent
	return string(text)
}

// noteWALGap writes lostWALMarker if the data is a crashed primary's, and its WAL continues after damage.
func (e *Engine) noteWALGap(ctx context.Context) error {
	role, err := e.dir.LastRole()
	if err != nil || role != ha.RolePrimary || e.lostWAL() != "" {
		return err
	}
	c, err := e.control.Read(ctx)
	if err != nil || c.State == pgdata.StateShutDown {
		return err
	}
	if begin, err := e.dir.BackupStart(); err != nil || begin.LSN != 0 {
		return err
	}
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return nil // the server reports unreadable WAL
	}
	timeline := dir.Timeline()
	history, _ := dir.History(timeline) // without it, earlier timelines are not scanned
	found, err := dir.Log(timeline, history).Scan(ctx, c.Redo)
	if err != nil || found.Gap <= c.Redo {
		return err
	}
	return e.dir.Write(lostWALMarker, walHasGap)
}

// checkNoLostWAL returns an error if the data must be copied before the server follows an upstream.
func (e *Engine) checkNoLostWAL(up ha.Upstream) error {
	if up.Address == "" || e.lostWAL() == "" {
		return nil
	}
	return fmt.Errorf("%w: the server lost WAL as a primary, so its data can be ahead of its WAL", ha.ErrNeedsRejoin)
}

// reportLostWAL keeps a server that has lost flushed WAL from being promoted without force.
func (e *Engine) reportLostWAL(o *ha.Observation) {
	if !o.Writable && o.Unfit == "" && e.lostWAL() == walIsShort {
		o.Unfit = "it lost WAL as a primary"
	}
}

// forgetLostWAL is called when the server has become a primary, so that its WAL defines the history.
func (e *Engine) forgetLostWAL() error {
	if err := e.walWatch.Forget(); err != nil { // an outdated note can at worst hold a later rejoin, and setSync tries again
		e.log.Warn("cannot remove the note of this server's last WAL record as a standby", zap.Error(err))
	}
	return errors.Join(atomicfile.Remove(e.dir.Path(lostWALMarker)), atomicfile.Remove(e.dir.Path(openedMarker)), e.releaseHold())
}
