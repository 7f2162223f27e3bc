// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/datacheck"
	"github.com/gausskit/gausskit/internal/walfile"
)

// ALTER DATABASE SET TABLESPACE and CREATE DATABASE with the strategy FILE_COPY log only the names of two
// directories. Their replay deletes one and copies the other (dbase_redo in dbcommands.c). The result is wrong
// if the source is already in a later state, as after a rewind or when a crashed standby repeats its replay.

// firstFileCopy returns the end of the first such record after a position in the local WAL, or 0.
func (e *Engine) firstFileCopy(ctx context.Context, timeline uint32, from ha.LSN) (ha.LSN, error) {
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return 0, err
	}
	return pgdata.LogIn(dir, timeline).FirstFileCopy(ctx, from)
}

// checkNoFileCopy returns an error if data that was rewound to the given position would replay such a record.
func (e *Engine) checkNoFileCopy(ctx context.Context, timeline uint32, begin ha.LSN) error {
	at, err := e.firstFileCopy(ctx, timeline, begin)
	if at != 0 {
		return fmt.Errorf("a database was copied or moved at %v, which cannot be replayed correctly after a rewind", at)
	}
	return err
}

// checkCopyIsReplayable returns an error if such a record was written during the copy that has just ended, so that
// the copy is repeated. It accepts the second copy, because a busy cluster might never have one without such a record.
func (e *Engine) checkCopyIsReplayable(ctx context.Context) error {
	var at ha.LSN
	if begin, err := e.dir.BackupStart(); err == nil && begin.LSN != 0 {
		at, _ = e.firstFileCopy(ctx, begin.TLI, begin.LSN) // the server reports unreadable WAL
	}
	switch repeated := e.repeatedCopy.Swap(false); {
	case at == 0:
	case repeated:
		e.log.Warn("CREATE DATABASE or ALTER DATABASE SET TABLESPACE also ran during the second copy, so that database may be incomplete on this member; run gausskit verify", zap.Stringer("lsn", at))
	default:
		e.repeatedCopy.Store(true)
		return fmt.Errorf("CREATE DATABASE or ALTER DATABASE SET TABLESPACE ran during the copy (at %v), so the copy must be repeated", at)
	}
	return ctx.Err()
}

// noteRepeatedFileCopy schedules the data check if a crashed standby is about to replay such a record again.
func (e *Engine) noteRepeatedFileCopy(ctx context.Context) error {
	c, err := e.control.Read(ctx)
	if err != nil || !c.CrashedAsStandby() {
		return nil // the server reports an unreadable control file
	}
	// A change of the source reaches the disk only after the control file's minimum recovery point has passed it.
	if at, _ := e.firstFileCopy(ctx, c.CurrentTimeline(), c.Redo); at == 0 || at > c.MinEnd { // the server reports unreadable WAL
		return ctx.Err()
	}
	e.log.Warn("recovery repeats the copy or move of a database, which can damage that database on this member; run gausskit verify", zap.Stringer("after", c.Redo))
	return e.markUnchecked(datacheck.Recovery)
}
