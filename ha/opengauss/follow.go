// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Follow gives the standby a channel to the upstream where it has none, and lets
// it receive from that upstream alone, by the lock of connections that CM uses.
// The server keeps both across restarts. A standby behind a standby is a cascade
// standby: the server is started again where that changes.
func (e *Engine) Follow(ctx context.Context, up ha.Upstream) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("follow", err)
	}
	defer leave()
	return e.failed("follow", e.follow(ctx, up))
}

func (e *Engine) follow(ctx context.Context, up ha.Upstream) error {
	if up.Address == e.Upstream().Address || up.Member == e.cfg.Member {
		return fmt.Errorf("upstream %s at %s is this member itself", up.Member, up.Address)
	}
	lock, err := e.lockFor(up)
	if err != nil {
		return err
	}
	s, err := e.running(ctx)
	if err != nil {
		return err
	}
	if err := mayChange(s); err != nil && !(s.Role == ha.RoleMainStandby && up.TakeOver) {
		return err
	}
	theirs, err := e.ofOtherTool(s)
	switch {
	case err != nil:
		return err
	case theirs:
		return e.takeIn(ctx, up, s)
	}
	if e.cfg.DCF {
		return nil // the group decides who feeds whom
	}
	if up.Address == "" { // to receive from nobody takes no channel
		if err := e.rememberUpstream(up); err != nil {
			return err
		}
		return e.detach(ctx)
	}
	e.log.Info("following", zap.String("upstream", string(up.Member)), zap.String("address", up.Address))
	// A server that has just become primary may not let anybody in for a second. The
	// standby goes there at once, and finds out meanwhile whether it is of the right kind.
	last, why := e.lastRoleBehind(up), e.mustForget(ctx, s, lock, up)
	if why == "" {
		if err := e.turnTo(ctx, up, lock); err != nil {
			return err
		}
	}
	role := e.askRoleBehind(ctx, up, last)
	if why == "" {
		if role == s.Role {
			return nil
		}
		why = "it is running as the wrong kind of standby"
	}
	e.log.Info("restarting the standby", zap.String("because", why), zap.Stringer("from", s.Role), zap.Stringer("as", role))
	if err := e.halt(ctx); err != nil {
		return err
	}
	return e.launch(ctx, duty{upstream: up, sync: guardNames, as: role}, ha.StartStandby)
}

// turnTo makes a standby that runs receive from an upstream.
func (e *Engine) turnTo(ctx context.Context, up ha.Upstream, lock ConnLock) error {
	if err := errors.Join(e.rememberUpstream(up), e.aboutToServe()); err != nil {
		return err
	}
	if err := e.reconfigure(ctx, duty{upstream: up, sync: guardNames}); err != nil {
		return err
	}
	if err := e.client.Lock(ctx, lock); err != nil {
		return err
	}
	if err := e.wake(); err != nil {
		return err
	}
	e.hurry(ctx)
	return nil
}

// mustForget says what a standby's server remembers that keeps it from following, ""
// for nothing. A new start makes it forget.
//
//   - That only a build helps: as long as that stands no receiver is started,
//     whoever the upstream is by now (walreceiverfuncs.cpp: RequestXLogStreaming).
//     It says nothing about an upstream that the server has not tried.
//   - The term of a promotion that did not happen: it follows nobody with a lower one
//     (libpqwalreceiver.cpp: IdentifyRemoteVersion). And the promotion may still come.
//   - What it calls itself to its upstream: a reload does not change that (guc.cpp:
//     set_config_option), and by that name it counts for commits there. A standby that
//     somebody else has started has another.
func (e *Engine) mustForget(ctx context.Context, s HAState, want ConnLock, up ha.Upstream) string {
	if name, known := e.calledItself(); known && name != e.applicationName(up) {
		return "it connects to its upstream under the name " + name
	}
	if _, ok := e.isMarked(promotionMarker); ok {
		return "a promotion was requested"
	}
	if got, err := e.client.ConnLock(ctx); s.NeedsBuild() && (err != nil || got.ConnLock != want) {
		return "its status refers to another upstream: " + string(s.Detail)
	}
	return ""
}

// calledItself is the name that the server was started with, by its file: whoever changes that
// here starts the server again.
func (e *Engine) calledItself() (name string, known bool) {
	f, err := conf.Open(e.path(confFile))
	if err != nil {
		return "", false
	}
	s, _ := f.Get("application_name")
	return s.Value, true
}

// wake ends the sleep of recovery, which looks for an upstream every half second as
// long as it may have none (walreceiverfuncs.cpp: RequestXLogStreaming): any signal
// does.
func (e *Engine) wake() error {
	srv, err := findServer(e.cfg.DataDir)
	if err != nil || srv.pid == 0 {
		return err
	}
	return postmaster.Signal(srv.pid, syscall.SIGHUP)
}

// wakeOnce is for [Client.forbid].
func (e *Engine) wakeOnce() bool {
	srv, err := findServer(e.cfg.DataDir)
	return err == nil && srv.pid != 0 && wakeRecovery(srv.pid)
}

// detach makes the standby receive from nobody, and waits until its receiver is gone.
func (e *Engine) detach(ctx context.Context) error {
	e.log.Info("detaching the standby from its upstream")
	if err := e.client.forbid(ctx, e.betweenReceivers, e.wakeOnce); err != nil {
		return err
	}
	return poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		r, err := e.client.Receiver(ctx)
		if err != nil && ctx.Err() == nil {
			return false, e.lost(err)
		}
		return err == nil && r == nil, nil
	})
}

// Detach makes the standby hang up, and forbids it to receive from anybody by the
// lock of connections that CM uses for its elections. The server grants that when it
// has applied all that it has: its position is final then.
func (e *Engine) Detach(ctx context.Context) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("detach", err)
	}
	defer leave()
	return e.failed("detach", e.follow(ctx, ha.Upstream{}))
}
