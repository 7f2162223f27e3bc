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
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// A standby that is started by hand without standby.signal writes its own WAL on the cluster's timeline. Its
// position can then win an election, in which no upstream is there to compare the WAL with. Only the control file
// shows what happened, and only until the server is started as a standby again.

// openedMarker is a file in the data directory that holds the result of openedAfter, until the data is replaced or
// the server becomes the primary.
const openedMarker = "pgsql_tmp.opened"

// openedAt returns the position in openedMarker, or 0.
func (e *Engine) openedAt() ha.LSN {
	text, _ := os.ReadFile(e.dir.Path(openedMarker)) // normally absent
	at, _ := ha.ParseLSN(string(text))
	return at
}

// wasOpenedAt is like openedAt, but also examines a stopped server.
func (e *Engine) wasOpenedAt(ctx context.Context) ha.LSN {
	at := e.openedAt()
	if _, stopped := e.procs.running(); at == 0 && stopped != nil {
		return e.openedAfter(ctx)
	}
	return at
}

// noteOpened writes openedMarker if a stopped server was opened by hand.
func (e *Engine) noteOpened(ctx context.Context) error {
	at := e.openedAfter(ctx)
	if at == 0 || e.openedAt() != 0 {
		return nil
	}
	e.log.Error("this standby's server has run as a primary without a promotion; it is not promoted without force", zap.Stringer("after", at))
	return e.dir.Write(openedMarker, at.String())
}

// forgetOpened is called when the server's WAL is the cluster's again.
func (e *Engine) forgetOpened() error {
	return errors.Join(e.walWatch.Forget(), atomicfile.Remove(e.dir.Path(openedMarker)))
}

// reportOpened hides the WAL that such a standby has written itself. The standby does not vote, because it may have
// confirmed commits after the last position that is known.
func (e *Engine) reportOpened(ctx context.Context, o *ha.Observation) {
	if o.Data != ha.DataPresent || o.Writable {
		return
	}
	at := e.openedAt()
	if !o.Running {
		at = e.wasOpenedAt(ctx)
	}
	if at == 0 {
		return
	}
	o.ConfirmedByOther, o.LSN, o.Applied = max(o.LSN, at), min(o.LSN, at), min(o.Applied, at)
	o.Unfit, o.ProblemCode = "its server was started by hand as a primary", cause.ServerUnfit
	o.Problem = fmt.Sprintf("%s, so its WAL after %v may not be the cluster's, and it does not vote; "+
		`start the other members, and run "gausskit reinit %s" when one of them is the primary`, o.Unfit, at, e.cfg.Member)
}

// openedAfter returns the last known position of a stopped server as a standby, if it has since been a primary on
// the same timeline. Otherwise it returns 0. The server reports the files that cannot be read.
func (e *Engine) openedAfter(ctx context.Context) ha.LSN {
	if role, err := e.conf.ReadRole(); err != nil || role.Sync != pgconf.GuardNames { // a manager has made it a primary
		return 0
	}
	c, err := e.control.Read(ctx)
	if err != nil || (c.State != pgdata.StateInProduction && c.State != pgdata.StateShutDown) {
		return 0
	}
	last, walDir := e.walWatch.LastRecord(), e.dir.Path("pg_wal")
	if last.Start == 0 || last.Start < pgdata.TimelineStart(walDir, last.Timeline) { // noted during a promotion
		return 0
	}
	if dir, err := walfile.Open(walDir, walfile.PostgreSQL); err != nil || max(dir.Timeline(), c.CurrentTimeline()) != last.Timeline {
		return 0
	}
	return last.Start
}
