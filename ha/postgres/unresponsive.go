// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// A server is considered failed only if it does not respond. A server that returns an error is
// running, and a client-side failure says nothing about the server.

// unresponsive reports whether err indicates a server that is unresponsive, starting or shutting
// down.
func unresponsive(err error) bool {
	if notAcceptingConnections(err) || sqlstate.Is(err, codeAdminShutdown, codeCrashShutdown) {
		return true
	}
	if _, ok := errors.AsType[*pgconn.PgError](err); ok {
		return false
	}
	return transient(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) ||
		errors.Is(err, os.ErrDeadlineExceeded) || pgconn.Timeout(err)
}

// lastObservation is the last complete observation of a server.
type lastObservation struct {
	pid   int
	o     ha.Observation
	asked time.Duration // when the query was sent, on the clock of monitor.replies
}

// reuseLastObservation fills in o for a running server that could not be queried, using its last
// observation and its files. It applies only to primaries, because a standby's position must never
// be guessed.
func (mo *monitor) reuseLastObservation(srv server, o *ha.Observation) {
	if o.Data != ha.DataPresent || o.Role != ha.RolePrimary {
		return
	}
	o.Answers = true
	o.Writable = true
	o.Repeated = true
	mo.managed.keepFiles(srv, "", false) // the query may have failed because pg_hba.conf was changed
	mo.logins.checkAdmission(srv, o)
	if d, err := mo.conf.ReadRole(); err == nil {
		if set, err := pgconf.ParseSync(d.Sync); err == nil {
			o.Sync = set
		}
	}
	if last := mo.local.seen.Load(); last != nil && last.pid == srv.pid && last.o.Role == ha.RolePrimary {
		o.LSN, o.Timeline = max(o.LSN, last.o.LSN), max(o.Timeline, last.o.Timeline)
		o.Sync = last.o.Sync
		o.Hears = last.o.Hears
		o.PendingRestart = last.o.PendingRestart
		o.Unconfirmed = last.o.Unconfirmed
		for _, code := range []ha.AlarmCode{ha.AlarmUnconfirmedCommits, ha.AlarmUnsafeSetting} {
			if warning, ok := last.o.Warnings.Get(code); ok {
				o.Warnings = o.Warnings.Put(warning)
			}
		}
		o.Receivers = engine.Aged(last.o.Receivers, mo.replies.clock.Since()-last.asked)
	}
}
