// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A standby connects to its upstream by itself, and its first message overwrites the WAL that shows a fork.
// While the upstream is unreachable, it may be restored from a snapshot. The standby is therefore gated: it keeps
// its upstream, but requests a slot that does not exist, until the engine has compared the WAL again.

// gateDelay is how long a standby may reconnect by itself. It keeps the gate out of brief interruptions.
const gateDelay = 2 * time.Second

// reconnectWatch owns the goroutine that runs keepGate.
type reconnectWatch struct {
	sync.Mutex
	active bool            // this engine manages the server, and does not only observe it
	task   context.Context // done when the goroutine has ended
	cancel context.CancelFunc
}

// reset abandons a running comparison, and sets whether the engine may start another.
func (g *reconnectWatch) reset(active bool) {
	g.Lock()
	defer g.Unlock()
	g.active = active
	if g.cancel != nil {
		g.cancel()
	}
}

func (g *reconnectWatch) isActive() bool {
	g.Lock()
	defer g.Unlock()
	return g.active
}

// restartGate is called when the server was given new settings.
func (cu *custodian) restartGate(d pgconf.RoleSettings) {
	cu.reconnectWatch.reset(true)
	if d.Gated {
		cu.watchGate()
	}
}

// watchGate runs keepGate in the background, unless it is already running.
func (cu *custodian) watchGate() {
	cu.reconnectWatch.Lock()
	defer cu.reconnectWatch.Unlock()
	running := cu.reconnectWatch.task != nil && cu.reconnectWatch.task.Err() == nil
	if running || !cu.reconnectWatch.active || !cu.programs.caps().conninfoReload {
		return
	}
	ctx, cancel := context.WithCancel(cu.tasks.ctx)
	cu.reconnectWatch.task, cu.reconnectWatch.cancel = ctx, cancel
	cu.tasks.run(func(context.Context) {
		defer cancel()
		cu.keepGate(ctx)
	})
}

// keepGate gates a standby that is not streaming for as long as its WAL cannot be compared with the upstream's.
func (cu *custodian) keepGate(ctx context.Context) {
	const again = 100 * time.Millisecond
	d, err := cu.conf.ReadRole()
	if err != nil || d.Upstream.Address == "" || (!d.Gated && !wait.For(ctx, gateDelay)) {
		return
	}
	up, limit := d.Upstream, time.Second
	for {
		d, err := cu.conf.ReadRole()
		if _, stopped := cu.procs.running(); cmp.Or(err, stopped) != nil || d.Upstream != up {
			return
		}
		if (!d.Gated && cu.local.streaming.Load()) || (d.Gated && !cu.gate.Marks().Allow(custody.Stream)) {
			return
		}
		try, cancel := context.WithTimeout(ctx, limit)
		match, unknown := cu.compareWAL(try, up, nil)
		limit = nextTimeout(try, limit)
		cancel()
		gated, _ := cu.gate.CheckStream(match) // the next rejoin reports a refusal
		if gated != d.Gated || match == custody.Different || (!gated && cu.hasOutdatedAddress(ctx, up)) {
			err = cu.ops.Do(ctx, func(ctx context.Context) error { return cu.setGate(ctx, up, gated, match == custody.Different) })
		}
		pause := again
		switch {
		case err == nil && !gated:
			return
		case err != nil && ctx.Err() == nil:
			cu.log.Warn("cannot change whether this standby may stream", zap.Error(err))
			pause = gateDelay
		case isServerResponse(unknown), match == custody.Ahead: // neither ends soon
			pause = time.Second
		}
		if !wait.For(ctx, pause) {
			return
		}
	}
}

// hasOutdatedAddress reports whether primary_conninfo needs another hostaddr, because the name service has failed,
// recovered or returned a new address since the setting was written.
func (cu *custodian) hasOutdatedAddress(ctx context.Context, up ha.Upstream) bool {
	host, _, splitErr := splitAddress(up.Address)
	info, readErr := cu.conf.ReadManaged("primary_conninfo")
	params, err := pgformat.ParseConninfo(info)
	return cmp.Or(splitErr, readErr, err) == nil && params["hostaddr"] != strings.Join(cu.peers.hosts.Fallback(ctx, host), ",")
}

// setGate gates a running standby of the given upstream, or lets it stream. If the last argument is true, it
// also holds the member if its WAL has forked.
func (cu *custodian) setGate(ctx context.Context, up ha.Upstream, gated, forked bool) error {
	d, err := cu.conf.ReadRole()
	srv, stopped := cu.procs.running()
	if cmp.Or(err, stopped, ctx.Err()) != nil || d.Upstream != up || srv.displaced {
		return err
	}
	if gated = gated || !cu.gate.Marks().Allow(custody.Stream); d.Gated != gated || cu.hasOutdatedAddress(ctx, up) {
		if d.Upstream.Patience, err = cu.conf.ReadReceiverTimeout(); err != nil {
			return err
		}
		if d.Gated != gated {
			cu.log.Info("changing whether this standby waits for a comparison of its WAL before it streams",
				zap.String("upstream", string(up.Member)), zap.Bool("waits", gated))
		}
		d.Gated = gated
		if err := cu.managed.writeRole(d); err != nil {
			return err
		}
		cu.procs.wakeReceiver()
	}
	if !forked {
		return nil
	}
	c, err := cu.findUnrecordedFork(ctx, up)
	if err != nil || c.Fork == 0 {
		return err
	}
	held := cu.gate.HoldFork(up.Member, c.Fork)
	if cu.gate.Marks().Allow(custody.Stream) { // the hold was not recorded
		return held
	}
	cu.log.Error("this standby does not stream", zap.Error(held))
	return nil
}
