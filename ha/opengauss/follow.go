// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Follow adds a replication channel to the upstream, unless one exists. It also sets the connection
// lock that CM uses, so that the standby connects only to that upstream. The server keeps the
// channel and the lock across restarts. A standby that follows a standby must be a cascade standby,
// so the server is restarted if it has to change between an ordinary standby and a cascade standby.
func (e *Engine) Follow(ctx context.Context, up ha.Upstream) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("follow", err)
	}
	defer leave()
	return e.failed("follow", e.follower.follow(ctx, up))
}

func (fo *follower) follow(ctx context.Context, up ha.Upstream) error {
	if up.Address == fo.upstream().Address || up.Member == fo.cfg.Member {
		return fmt.Errorf("upstream %s at %s is this member itself", up.Member, up.Address)
	}
	lock, err := fo.managed.lockFor(up)
	if err != nil {
		return err
	}
	s, err := fo.running(ctx)
	if err != nil {
		return err
	}
	if err := mayChange(s); err != nil && !(s.Role == ha.RoleMainStandby && up.TakeOver) {
		return err
	}
	theirs, err := fo.ofOtherTool(s)
	switch {
	case err != nil:
		return err
	case theirs:
		return fo.takeIn(ctx, up, s)
	}
	if fo.cfg.DCF {
		return nil // the group determines the replication topology
	}
	if up.Address == "" { // detaching needs no channel
		if err := fo.dir.RememberUpstream(up); err != nil {
			return err
		}
		return fo.detach(ctx)
	}
	fo.log.Info("following", zap.String("upstream", string(up.Member)), zap.String("address", up.Address))
	// A server that has just been promoted may reject logins for a second. Point the standby at that
	// server immediately, and check in the meantime whether it must run as an ordinary or a cascade
	// standby.
	last, why := fo.dir.LastRoleBehind(up), fo.mustForget(ctx, s, lock, up)
	if why == "" {
		if err := fo.turnTo(ctx, up, lock); err != nil {
			return err
		}
	}
	role := ha.RoleStandby
	if !up.Awaited { // otherwise the upstream is the primary, which may not answer while its commits wait
		role = fo.roles.askRoleBehind(ctx, up, last)
	}
	if why == "" {
		if role == s.Role {
			return nil
		}
		why = "it is running as the wrong kind of standby"
	}
	fo.log.Info("restarting the standby", zap.String("because", why), zap.Stringer("from", s.Role), zap.Stringer("as", role))
	if err := fo.launcher.halt(ctx); err != nil {
		return err
	}
	return fo.launcher.launch(ctx, duty{upstream: up, sync: guardNames, as: role}, ha.StartStandby)
}

// turnTo points a running standby at an upstream.
func (fo *follower) turnTo(ctx context.Context, up ha.Upstream, lock ConnLock) error {
	if err := fo.dir.RememberUpstream(up); err != nil {
		return err
	}
	if err := fo.dir.AboutToServe(); err != nil {
		return err
	}
	if err := fo.managed.reconfigure(ctx, duty{upstream: up, sync: guardNames}); err != nil {
		return err
	}
	if err := fo.client.Lock(ctx, lock); err != nil {
		return err
	}
	if err := fo.wake(); err != nil {
		return err
	}
	fo.hurry(ctx)
	return nil
}

// mustForget describes the in-memory state that keeps a standby from following, or returns "" if
// there is none. A restart clears that state. There are three cases:
//
//   - The server needs a build. In that state it starts no receiver, even for a new upstream
//     (walreceiverfuncs.cpp: RequestXLogStreaming), although it might be able to follow the new
//     upstream without a build.
//   - The server remembers the term of a promotion that did not happen, and follows no
//     upstream with a lower term (libpqwalreceiver.cpp: IdentifyRemoteVersion). The
//     promotion may also still take place.
//   - The server has the wrong application name. The upstream identifies synchronous standbys by
//     that name, and a reload does not change it (guc.cpp: set_config_option). This happens if
//     another program started the standby.
func (fo *follower) mustForget(ctx context.Context, s HAState, want ConnLock, up ha.Upstream) string {
	if name, known := fo.conf.ApplicationName(); known && name != fo.managed.applicationName(up) {
		return "it connects to its upstream under the name " + name
	}
	if fo.dir.MayBeMarked(promotionMarker) {
		return "a promotion was requested"
	}
	if got, err := fo.client.ConnLock(ctx); s.NeedsBuild() && (err != nil || got.ConnLock != want) {
		return "its status refers to another upstream: " + string(s.Detail)
	}
	return ""
}

// wake wakes the server's recovery thread. Without an upstream, that thread checks for one only
// every half second (walreceiverfuncs.cpp: RequestXLogStreaming). Any signal will do.
func (fo *follower) wake() error {
	srv, err := gsproc.Find(fo.cfg.DataDir)
	if err != nil || srv.PID == 0 {
		return err
	}
	return postmaster.Signal(srv.PID, syscall.SIGHUP)
}

// wakeOnce is the wake function for [Client.forbid].
func (fo *follower) wakeOnce() bool {
	srv, err := gsproc.Find(fo.cfg.DataDir)
	return err == nil && srv.PID != 0 && wakeRecovery(srv.PID)
}

// detach stops the standby from streaming, and waits until its receiver has exited.
func (fo *follower) detach(ctx context.Context) error {
	fo.log.Info("detaching the standby from its upstream")
	if err := fo.client.forbid(ctx, fo.betweenReceivers, fo.wakeOnce); err != nil {
		return err
	}
	return poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		r, err := fo.client.Receiver(ctx)
		if err != nil && ctx.Err() == nil {
			return false, fo.lost(err)
		}
		return err == nil && r == nil, nil
	})
}

// Detach disconnects the standby and forbids all upstreams, with the connection lock that CM uses
// for its elections. The server grants the lock once it has replayed all of its WAL, so the
// standby's position is then final.
func (e *Engine) Detach(ctx context.Context) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("detach", err)
	}
	defer leave()
	return e.failed("detach", e.follower.follow(ctx, ha.Upstream{}))
}
