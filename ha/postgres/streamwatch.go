// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// watchStream monitors a WAL receiver that was observed streaming. It records in o whether the
// receiver's exit will be reported, and how long the stream may be silent before an alarm is
// raised.
func (mo *monitor) watchStream(srv server, a *observationRow, o *ha.Observation) {
	if id, heard := mo.stream.Watched(); !heard || id != a.receiver && !postmaster.EndsAreTold() {
		return
	}
	var alarm time.Duration
	if a.routeErr == nil { // on a fallback route, every silence check would need a new session
		alarm, _ = time.ParseDuration(a.wantedTimeout) // absent from files of earlier releases
	}
	r := postmaster.Receiver{
		ID:      a.receiver,
		Gone:    func(ctx context.Context) error { return postmaster.WaitGone(ctx, a.receiver) },
		Silence: func() (time.Duration, bool) { return mo.silenceOf(srv, a.receiver) },
	}
	watched, alarmed := mo.stream.Watch(r, a.asked.Add(-o.Silent), alarm)
	o.Watched = watched
	if alarmed {
		o.Alarm = alarm
	}
}

// silenceOf returns the time since a WAL receiver's last message, and whether the receiver is known
// to be streaming. The query is not canceled if the receiver exits, because canceling would close
// the session.
func (mo *monitor) silenceOf(srv server, receiver int) (silent time.Duration, streams bool) {
	ctx, cancel := context.WithTimeout(mo.tasks.ctx, time.Second)
	defer cancel()
	micros, err := inquire(ctx, mo.local, srv, func(ctx context.Context, conn *pgx.Conn) (micros int64, err error) {
		err = conn.QueryRow(ctx, silenceQuery, receiver).Scan(&micros)
		return micros, err
	})
	return time.Duration(micros) * time.Microsecond, err == nil && micros >= 0
}

// silenceQuery returns a row even if there is no WAL receiver, because a "no rows" error would
// cause the session to be closed.
const silenceQuery = `SELECT coalesce((SELECT greatest(extract(epoch FROM clock_timestamp() - last_msg_receipt_time) * 1e6, 0)::bigint
  FROM pg_stat_wal_receiver WHERE pid = $1 AND status = 'streaming'), -1)`
