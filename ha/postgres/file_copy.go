// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// The replay of a database's file copy (see package walfile) is wrong if its source is already in a later state: after a rewind, in a
// copy that was running meanwhile, or when a crashed standby repeats its replay.

// firstFileCopy returns the end of the first such record after a position in the local WAL, or 0.
func (in *instance) firstFileCopy(ctx context.Context, timeline uint32, from ha.LSN) (ha.LSN, error) {
	dir, err := walfile.Open(in.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return 0, err
	}
	return pgdata.LogIn(dir, timeline).FirstFileCopy(ctx, from)
}

// checkNoFileCopy returns an error if data that was rewound to the given position would replay such a record.
func (rj *rejoiner) checkNoFileCopy(ctx context.Context, timeline uint32, begin ha.LSN) error {
	at, err := rj.firstFileCopy(ctx, timeline, begin)
	if at != 0 {
		return fmt.Errorf("a database was copied or moved at %v, which cannot be replayed correctly after a rewind", at)
	}
	return err
}

// checkCopyIsReplayable returns an error if such a record was written during the copy that has just ended, and its
// source changed before that end.
func (co *copier) checkCopyIsReplayable(ctx context.Context) error {
	begin, err := co.dir.BackupStart()
	if err != nil || begin.LSN == 0 {
		return nil // the server reports an unreadable label
	}
	dir, err := walfile.Open(co.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return nil // the server reports unreadable WAL
	}
	scan := walfile.CopyScan{End: begin.LSN}
	if err := scan.Read(ctx, pgdata.LogIn(dir, begin.TLI)); err != nil {
		return err
	}
	return co.spoiled.note(scan.Unsafe(scan.End), time.Now())
}

// spoiledCopies limits the copies that are repeated because of such records. Each one reads all of the upstream's data.
type spoiledCopies struct {
	count   int       // in a row
	until   time.Time // no automatic copy begins earlier
	refusal error
}

// note records the end of a copy, and returns an error if it has unsafe databases.
func (s *spoiledCopies) note(unsafe []uint32, now time.Time) error {
	const attempts, firstPause, doublings = 3, time.Hour, 4
	if len(unsafe) == 0 {
		*s = spoiledCopies{}
		return nil
	}
	const cause = "databases were moved, or created from a template that then changed"
	s.count++
	if s.count < attempts {
		return fmt.Errorf("the copy must be repeated, because %s, while it ran (OIDs %v)", cause, unsafe)
	}
	s.until = now.Add(firstPause << min(s.count-attempts, doublings))
	s.refusal = fmt.Errorf("%w: during %d copies in a row, %s (OIDs %v); suspend those commands before the next attempt at %s",
		ha.ErrCannotCopy, s.count, cause, unsafe, s.until.UTC().Format(time.RFC3339))
	return s.refusal
}

// admit returns an error while automatic copies are suspended.
func (s *spoiledCopies) admit(requested bool, now time.Time) error {
	if !requested && now.Before(s.until) {
		return s.refusal
	}
	return nil
}

// databaseWatch remembers which databases a standby has.
type databaseWatch struct {
	sync.Mutex        // held during a check
	digest     string // of the databases at the last complete check
}

const databaseDigestQuery = `SET LOCAL lock_timeout = '50ms';
SELECT count(*), sum(hashtext(oid || '/' || dattablespace)) FROM pg_database`

// secureFileCopies writes a restartpoint once a standby has replayed the creation or move of a database. The
// primary logs a checkpoint between a file copy and its commit, so a crash then no longer repeats the copy.
func (hk *housekeeper) secureFileCopies(ctx context.Context, srv server) {
	w := &hk.databases
	if !w.TryLock() {
		return
	}
	defer w.Unlock()
	digest, err := inquire(ctx, hk.local, srv, func(ctx context.Context, conn *pgx.Conn) (string, error) {
		row, err := runCommand(ctx, conn.PgConn(), databaseDigestQuery)
		if sqlstate.Is(err, lockNotAvailable) {
			return "", nil // an error would close the session, and a new one needs the same lock
		}
		return strings.Join(row, " "), err
	})
	if err != nil || digest == "" || digest == w.digest {
		return
	}
	needed := true
	if w.digest == "" {
		needed, err = hk.hasFileCopySinceRedo(ctx)
	}
	if err == nil && needed {
		err = hk.local.checkpoint(ctx)
	}
	if err == nil { // otherwise the next call retries
		w.digest = digest
	}
}

func (hk *housekeeper) hasFileCopySinceRedo(ctx context.Context) (bool, error) {
	c, err := hk.control.Read(ctx)
	if err != nil {
		return false, err
	}
	at, err := hk.firstFileCopy(ctx, c.CurrentTimeline(), c.Redo)
	return at != 0, err
}

// noteRepeatedFileCopy schedules the data check if a crashed standby is about to replay such a record again.
func (la *launcher) noteRepeatedFileCopy(ctx context.Context) error {
	c, err := la.control.Read(ctx)
	if err != nil || !c.CrashedAsStandby() {
		return nil // the server reports an unreadable control file
	}
	// A change of the source reaches the disk only after the control file's minimum recovery point has passed it.
	if at, _ := la.firstFileCopy(ctx, c.CurrentTimeline(), c.Redo); at == 0 || at > c.MinEnd { // the server reports unreadable WAL
		return ctx.Err()
	}
	la.log.Warn("recovery repeats the copy or move of a database, which can damage that database on this member; run gausskit verify",
		zap.Stringer("after", c.Redo))
	return la.markUnchecked(datacheck.Recovery)
}
