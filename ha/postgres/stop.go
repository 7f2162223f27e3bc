// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Stop sends the same signals as pg_ctl and waits until no process of the data directory remains,
// including children of a dead postmaster. It cancels any other operation in progress. A frozen
// server responds only to StopKill. StopFast waits for standbys that are receiving WAL, but only
// briefly for other replication clients and for the archiver. In a switchover it waits only for the
// standby that takes over.
func (e *Engine) Stop(ctx context.Context, how ha.StopMode) error {
	leave, err := e.ops.EnterStop(ctx)
	if err != nil {
		return e.failed("stop", uncertain(err))
	}
	defer leave()
	e.slots.stop()
	return e.failed("stop", e.launcher.stop(ctx, how))
}

func (la *launcher) stop(ctx context.Context, how ha.StopMode) error {
	return la.stopWithArchiver(ctx, how, clientTimeout)
}

// stopWithArchiver is like stop, with a timeout for the archiver.
func (la *launcher) stopWithArchiver(ctx context.Context, how ha.StopMode, archiverTimeout time.Duration) error {
	sig, err := engine.StopSignal(how)
	if err != nil {
		return err
	}
	var others []client
	stopped, archiverSignaled := false, false
	var since time.Time
	standbys := hungSenders{}
	for sent := 0; ; {
		srv, err := la.procs.findCertain(ctx)
		if err != nil {
			return err
		}
		if !srv.runs() {
			break
		}
		if srv.pid != 0 && srv.pid != sent {
			la.log.Info("stopping the server", zap.Stringer("mode", how), zap.Int("pid", srv.pid))
			sent, stopped = srv.pid, true
			if how == ha.StopFast {
				others = la.clients(ctx, srv)
				defer la.hurryHandover(ctx, srv)()
				la.chores.lowerSessions(ctx, srv)
			}
			if how == ha.StopKill {
				err = postmaster.Kill(srv.pid)
			} else {
				err = postmaster.Signal(srv.pid, sig)
			}
			if err != nil {
				return err
			}
			since = time.Now()
		}
		if len(others) > 0 && time.Since(since) > clientTimeout {
			la.procs.terminateClients(ctx, others)
			others = nil
		}
		if how == ha.StopFast && srv.pid != 0 {
			if time.Since(since) > clientTimeout {
				la.procs.cancelArchiveCleanup()
			}
			hung := standbys.find(la.procs.senders())
			if time.Since(since) > clientTimeout && la.control.HasShutDown(ctx) {
				if time.Since(since) > archiverTimeout && la.procs.terminateArchiver(archiverSignaled) {
					archiverSignaled = true
					la.archive.Skip()
				}
				la.procs.terminateClients(ctx, hung)
			}
		}
		if err := la.procs.awaitExit(ctx, srv); err != nil {
			return err
		}
	}
	if stopped && how == ha.StopFast {
		la.chores.markAfterShutdown(ctx)
	}
	la.local.socket.Release()
	return la.procs.removeLockFiles()
}
