// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// The received position of a standby does not go back when recovery meets a record that it cannot
// read (RequestXLogStreaming in walreceiverfuncs.c). Recovery then waits as it does at the end of
// the WAL, and a promotion would begin the new timeline just before the damaged record.

// replayEnd holds a standby's current replay position and the position that its promotion must
// reach.
type replayEnd struct{ applied, required ha.LSN }

// replayable checks that a standby can replay every complete WAL record that it has received, and
// that it can reach the position it reported in the election. It reads the WAL files only if replay
// has not got that far yet.
func (pr *promoter) replayable(ctx context.Context, srv server, elected ha.LSN) (replayEnd, error) {
	var received, applied string
	err := pr.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, `SELECT coalesce(pg_last_wal_receive_lsn(), '0/0')::text, coalesce(pg_last_wal_replay_lsn(), '0/0')::text`).Scan(&received,
			&applied)
	})
	if err != nil {
		return replayEnd{}, err
	}
	to, rerr := ha.ParseLSN(received)
	from, aerr := ha.ParseLSN(applied)
	if to = max(to, elected); from >= to || rerr != nil || aerr != nil {
		return replayEnd{from, from}, errors.Join(rerr, aerr)
	}
	var o ha.Observation
	if err := pr.monitor.observeServer(ctx, srv, &o); err != nil {
		return replayEnd{}, err
	}
	dir, err := walfile.Open(pr.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return replayEnd{}, err
	}
	end, intact, err := pgdata.LogIn(dir, o.Timeline).Reach(ctx, from, to)
	if err == nil && !intact {
		err = shortOf(end, to)
	}
	return replayEnd{from, end}, err
}

// checkBacklog marks a standby as unfit if it is not streaming and the next WAL to apply is
// damaged. Such a standby must not win an election: the other standbys follow the winner before it
// is promoted, and would overwrite their intact copy of the current segment with the damaged one.
// An observation must be quick, so damage further ahead is detected only during the promotion.
func checkBacklog(ctx context.Context, walDir string, o *ha.Observation) {
	const window = 32 << 20
	if o.Streaming || o.Recovering || o.Applied >= o.LSN || o.Unfit != "" {
		return
	}
	dir, err := walfile.Open(walDir, walfile.PostgreSQL)
	if err != nil {
		return // the promotion reports the error
	}
	if end, intact, err := pgdata.LogIn(dir, o.Timeline).Reach(ctx, o.Applied, min(o.LSN, o.Applied+window)); err == nil && !intact {
		o.Unfit = fmt.Sprintf("its WAL is damaged at %v and cannot be replayed up to %v, which it has received", end, o.LSN)
	}
}

// pending reports whether WAL records remain to be replayed during the promotion, for example on a
// delayed standby. In that case, the position at which recovery will end is not known in advance.
func (r replayEnd) pending() bool { return r.applied < r.required }

// verify checks that a promoted server replayed the WAL up to the required position before it ended
// recovery.
func (r replayEnd) verify(replayed string) error {
	end, err := ha.ParseLSN(replayed)
	if err == nil && end < r.required {
		return shortOf(end, r.required)
	}
	return uncertain(err)
}

func shortOf(end, elected ha.LSN) error {
	return fmt.Errorf("%w: replay ends at %v, but WAL was received up to %v", ha.ErrShortPromotion, end, elected)
}
