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

// streamGate owns the goroutine that runs keepGate.
type streamGate struct {
	sync.Mutex
	active bool            // this engine manages the server, and does not only observe it
	task   context.Context // done when the goroutine has ended
	cancel context.CancelFunc
}

// reset abandons a running comparison, and sets whether the engine may start another.
func (g *streamGate) reset(active bool) {
	g.Lock()
	defer g.Unlock()
	if g.active = active; g.cancel != nil {
		g.cancel()
	}
}

func (g *streamGate) isActive() bool {
	g.Lock()
	defer g.Unlock()
	return g.active
}

// restartGate is called when the server was given new settings.
func (e *Engine) restartGate(d pgconf.RoleSettings) {
	if e.streamGate.reset(true); d.Gated {
		e.watchGate()
	}
}

// watchGate runs keepGate in the background, unless it is already running.
func (e *Engine) watchGate() {
	e.streamGate.Lock()
	defer e.streamGate.Unlock()
	if running := e.streamGate.task != nil && e.streamGate.task.Err() == nil; running || !e.streamGate.active || !e.programs.caps().conninfoReload {
		return
	}
	ctx, cancel := context.WithCancel(e.tasks.ctx)
	e.streamGate.task, e.streamGate.cancel = ctx, cancel
	e.tasks.run(func(context.Context) {
		defer cancel()
		e.keepGate(ctx)
	})
}

// keepGate gates a standby that is not streaming for as long as its WAL cannot be compared with the upstream's.
func (e *Engine) keepGate(ctx context.Context) {
	const again = 100 * time.Millisecond
	d, err := e.conf.ReadRole()
	if err != nil || d.Upstream.Address == "" || (!d.Gated && !wait.For(ctx, gateDelay)) {
		return
	}
	up, limit := d.Upstream, time.Second
	for {
		d, err := e.conf.ReadRole()
		if _, stopped := e.procs.running(); cmp.Or(err, stopped) != nil || d.Upstream != up {
			return
		}
		if (!d.Gated && e.local.streaming.Load()) || (d.Gated && !e.gate.Marks().Allow(custody.Stream)) {
			return
		}
		try, cancel := context.WithTimeout(ctx, limit)
		match, unknown := e.compareWAL(try, up, nil)
		limit = nextTimeout(try, limit)
		cancel()
		gated, _ := e.gate.CheckStream(match) // the next rejoin reports a refusal
		if gated != d.Gated || match == custody.Different || (!gated && e.hasOutdatedAddress(ctx, up)) {
			err = e.ops.Do(ctx, func(ctx context.Context) error { return e.setGate(ctx, up, gated, match == custody.Different) })
		}
		pause := again
		switch {
		case err == nil && !gated:
			return
		case err != nil && ctx.Err() == nil:
			e.log.Warn("cannot change whether this standby may stream", zap.Error(err))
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
func (e *Engine) hasOutdatedAddress(ctx context.Context, up ha.Upstream) bool {
	host, _, splitErr := splitAddress(up.Address)
	info, readErr := e.conf.ReadManaged("primary_conninfo")
	params, err := pgformat.ParseConninfo(info)
	return cmp.Or(splitErr, readErr, err) == nil && params["hostaddr"] != strings.Join(e.peers.hosts.Fallback(ctx, host), ",")
}

// setGate gates a running standby of the given upstream, or lets it stream. If the last argument is true, it
// also holds the member if its WAL has forked.
func (e *Engine) setGate(ctx context.Context, up ha.Upstream, gated, forked bool) error {
	d, err := e.conf.ReadRole()
	srv, stopped := e.procs.running()
	if cmp.Or(err, stopped, ctx.Err()) != nil || d.Upstream != up || srv.displaced {
		return err
	}
	if gated = gated || !e.gate.Marks().Allow(custody.Stream); d.Gated != gated || e.hasOutdatedAddress(ctx, up) {
		if d.Upstream.Patience, err = e.conf.ReadReceiverTimeout(); err != nil {
			return err
		}
		if d.Gated != gated {
			e.log.Info("changing whether this standby waits for a comparison of its WAL before it streams", zap.String("upstream", string(up.Member)), zap.Bool("waits", gated))
		}
		d.Gated = gated
		if err := e.writeRole(d); err != nil {
			return err
		}
		e.procs.wakeReceiver()
	}
	if !forked {
		return nil
	}
	c, err := e.findUnrecordedFork(ctx, up)
	if err != nil || c.Fork == 0 {
		return err
	}
	held := e.gate.HoldFork(up.Member, c.Fork)
	if e.gate.Marks().Allow(custody.Stream) { // the hold was not recorded
		return held
	}
	e.log.Error("this standby does not stream", zap.Error(held))
	return nil
}
