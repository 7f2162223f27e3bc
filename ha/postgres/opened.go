// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"os"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/cause"
	"github.com/gausskit/gausskit/internal/walfile"
)

// A standby that is started by hand without standby.signal writes its own WAL on the cluster's timeline. Its
// position can then win an election, in which no upstream is there to compare the WAL with. Only the control file
// shows what happened, and only until the server is started as a standby again.

// holdIfOpened records such a fork before the start of a standby whose WAL was not compared.
func (e *Engine) holdIfOpened(ctx context.Context, d pgconf.RoleSettings, mode ha.StartMode) error {
	compared := d.Upstream.Address != "" && !d.Gated
	if mode != ha.StartStandby || compared || e.isHeld() {
		return nil
	}
	at := e.openedAfter(ctx)
	if at == 0 {
		return nil
	}
	e.log.Error("this standby's server has run as a primary without a promotion; it is not promoted without force", zap.Stringer("after", at))
	e.beganHold.Store(true)
	return e.dir.Write(heldMarker, heldForOpened+at.String())
}

// heldForOpened begins the text of heldMarker until a rejoin has compared the WAL. The position follows.
const heldForOpened = "opened "

// reportOpened hides the WAL that such a standby has written itself. The standby does not vote, because it may have
// confirmed commits after the last position that is known.
func (e *Engine) reportOpened(o *ha.Observation) {
	text, _ := os.ReadFile(e.dir.Path(heldMarker)) // normally absent
	rest, opened := strings.CutPrefix(string(text), heldForOpened)
	at, err := ha.ParseLSN(rest)
	if !opened || err != nil || o.Writable {
		return
	}
	o.ConfirmedByOther, o.LSN, o.Applied = max(o.LSN, at), min(o.LSN, at), min(o.Applied, at)
	o.ProblemCode = cause.ServerUnfit
	o.Problem = fmt.Sprintf("its server was started by hand as a primary, so its WAL after %v may not be the cluster's, and it does not vote; "+
		`start the other members, and run "gausskit reinit %s" when one of them is the primary`, at, e.cfg.Member)
}

// openedAfter returns the last known position of a stopped server as a standby, if it has since been a primary on
// the same timeline. Otherwise it returns 0. The server reports the files that cannot be read.
func (e *Engine) openedAfter(ctx context.Context) ha.LSN {
	last, walDir := e.walWatch.LastRecord(), e.dir.Path("pg_wal")
	if last.Start == 0 || last.Start < pgdata.TimelineStart(walDir, last.Timeline) { // noted during a promotion
		return 0
	}
	if role, err := e.conf.ReadRole(); err != nil || role.Sync != pgconf.GuardNames { // a manager has made it a primary
		return 0
	}
	c, err := e.control.Read(ctx)
	if err != nil || (c.State != pgdata.StateInProduction && c.State != pgdata.StateShutDown) {
		return 0
	}
	if dir, err := walfile.Open(walDir, walfile.PostgreSQL); err != nil || max(dir.Timeline(), c.CurrentTimeline()) != last.Timeline {
		return 0
	}
	return last.Start
}
