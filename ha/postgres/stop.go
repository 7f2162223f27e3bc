// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Stop sends the same signals as pg_ctl and waits until no process of the data directory remains,
// including children of a dead postmaster. It cancels any other operation in progress. A frozen
// server responds only to StopKill. StopFast waits for standbys that are receiving WAL, but only
// briefly for other replication clients and for the archiver.
func (e *Engine) Stop(ctx context.Context, how ha.StopMode) error {
	leave, err := e.ops.EnterStop(ctx)
	if err != nil {
		return e.failed("stop", uncertain(err))
	}
	defer leave()
	e.slots.stop()
	return e.failed("stop", e.stop(ctx, how))
}

func (e *Engine) stop(ctx context.Context, how ha.StopMode) error {
	sig, err := engine.StopSignal(how)
	if err != nil {
		return err
	}
	var others []client
	var since time.Time
	standbys := hungSenders{}
	for sent := 0; ; {
		srv, err := e.findSure(ctx)
		if err != nil {
			return err
		}
		if !srv.runs() {
			break
		}
		if srv.pid != 0 && srv.pid != sent {
			e.log.Info("stopping the server", zap.Stringer("mode", how), zap.Int("pid", srv.pid))
			sent = srv.pid
			if how == ha.StopFast {
				others = e.clients(ctx, srv)
			}
			if err := postmaster.Signal(srv.pid, sig); err != nil {
				return err
			}
			since = time.Now()
		}
		if len(others) > 0 && time.Since(since) > clientPatience {
			e.dismiss(ctx, others)
			others = nil
		}
		if how == ha.StopFast && srv.pid != 0 {
			hung := standbys.find(e)
			if time.Since(since) > clientPatience && e.hasShutDown(ctx) {
				e.endArchiver()
				e.dismiss(ctx, hung)
			}
		}
		if err := e.awaitEnd(ctx, srv); err != nil {
			return err
		}
	}
	return e.clear()
}

// hasShutDown reports whether the server has written its shutdown checkpoint and is only waiting
// for other processes.
func (e *Engine) hasShutDown(ctx context.Context) bool {
	c, err := e.readControl(ctx)
	return err == nil && (c.State == stateShutDown || c.State == stateShutInRecovery)
}

// findSure is like find, for callers that act on the absence of a server. A process that cannot be
// inspected is identified by its lock file, which is briefly missing while the server starts or
// exits, so findSure retries.
func (e *Engine) findSure(ctx context.Context) (srv server, err error) {
	const patience = 2 * time.Second
	began := time.Now()
	perr := poll(ctx, "the server to be seen", func() (bool, error) {
		srv, err = e.find()
		return !errors.Is(err, postmaster.ErrUnseen) || time.Since(began) > patience, nil
	})
	return srv, errors.Join(err, perr)
}

// awaitEnd waits a limited time for the postmaster to exit; the caller then checks again. Processes
// that outlive the postmaster are killed.
func (e *Engine) awaitEnd(ctx context.Context, srv server) error {
	patience := time.Second
	if srv.pid == 0 {
		patience = pollEvery
	}
	for _, pid := range srv.others {
		if err := postmaster.Signal(pid, syscall.SIGKILL); err != nil {
			return err
		}
	}
	wait, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if srv.pid == 0 {
		<-wait.Done()
	} else if err := postmaster.WaitGone(wait, srv.pid); err != nil && wait.Err() == nil {
		return err
	}
	if ctx.Err() != nil {
		return ended(ctx, "the server to stop")
	}
	return nil
}

// Checkpoint makes the server flush the data that a shutdown would otherwise have to write.
func (e *Engine) Checkpoint(ctx context.Context) error {
	return e.failed("checkpoint", e.checkpoint(ctx))
}

func (e *Engine) checkpoint(ctx context.Context) error {
	conn, err := e.connect(ctx)
	if err != nil {
		return err
	}
	defer hangUp(conn)
	_, err = conn.Exec(ctx, "CHECKPOINT")
	return err
}
