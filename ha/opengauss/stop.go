// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Checkpoint flushes the data that a shutdown would otherwise have to write. A fast stop right after it counts
// as part of a switchover or restart, and leaves the archiving of the current WAL segment to the next primary.
func (e *Engine) Checkpoint(ctx context.Context) error {
	if err := e.client.Checkpoint(ctx); err != nil {
		return e.failed("checkpoint", err)
	}
	e.launcher.leaveTransactionOpen(ctx)
	e.launcher.noteCheckpoint()
	return nil
}

// leaveTransactionOpen keeps an empty transaction open for a second, so that a shutdown in that time
// writes an abort record. The record wakes the WAL writer, which otherwise notices the shutdown only
// after 300 ms (walwriter.cpp: WalWriterMain). This is only an optimization.
func (la *launcher) leaveTransactionOpen(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c := newClient(la.own)
	if _, err := c.rows(ctx, "BEGIN; SELECT txid_current() WHERE NOT pg_is_in_recovery()"); err != nil {
		la.log.Debug("cannot begin a transaction before the shutdown", zap.Error(err))
		c.Close()
		return
	}
	la.workers.Go(func() {
		defer c.Close()
		wait.For(la.background, time.Second)
	})
}

// Stop sends the same signals as gs_ctl, and waits until all of the server's processes have exited.
// It cancels any operation in progress. Only StopKill stops a frozen server.
func (e *Engine) Stop(ctx context.Context, how ha.StopMode) error {
	leave, err := e.ops.EnterStop(ctx)
	if err != nil {
		return e.failed("stop", uncertain(err))
	}
	defer leave()
	if how == ha.StopFast {
		defer e.launcher.skipSegmentSwitch(ctx)()
	}
	if err := e.launcher.stop(ctx, how); err != nil {
		return e.failed("stop", err)
	}
	if state, _ := e.dir.State(); state == ha.DataPresent && !e.conf.IsUnmanaged() { // Observe reports an unreadable directory
		e.managed.secureAudit(ctx, auditAtStop)
	}
	return nil
}

func (la *launcher) stop(ctx context.Context, how ha.StopMode) error {
	sig, err := engine.StopSignal(how)
	if err != nil {
		return err
	}
	sent, began := 0, monotime.Start()
	defer la.seen.setStopping(0)
	var commands archiveCommands
	err = poll(ctx, "the server to stop", func() (bool, error) {
		la.procs.Reap()
		srv, err := la.procs.Find()
		if err != nil || !srv.Runs() {
			return err == nil, err
		}
		if srv.PID != 0 && srv.PID != sent {
			la.log.Info("stopping the server", zap.Stringer("mode", how), zap.Int("pid", srv.PID))
			sent = srv.PID
			la.seen.setStopping(sent)
			return false, postmaster.Signal(srv.PID, sig)
		}
		// A session that is just starting may miss the shutdown signal, and the server then waits
		// until its client disconnects.
		la.client.hangUp()
		la.watch.hangUp()
		if how == ha.StopFast && srv.PID != 0 && began.Since() < hurryStopFor {
			hurryStop(srv.PID)
		}
		if how == ha.StopFast && srv.PID != 0 {
			la.limitArchiving(srv.PID, &commands, began.Since())
		}
		for _, pid := range srv.Others {
			// Processes without a pid file are either starting or exiting. Kill them instead of waiting
			// for them.
			if err := postmaster.Signal(pid, syscall.SIGKILL); err != nil {
				return false, err
			}
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	la.managed.confirmSync(0)
	if la.dir.IsGone() {
		return nil
	}
	la.procs.Reap()
	// If the disk is read-only or unresponsive the files remain, but the server still counts as stopped.
	if err := errors.Join(clearRequests(la.cfg.DataDir), la.procs.RemoveLockFiles()); err != nil {
		la.log.Warn("cannot remove the lock files of the previous server process", zap.Error(err))
	}
	la.repairUnsyncedFiles() // each start and each build begins with a stop
	return nil
}

// hurryStopFor limits the use of hurryStop. A longer shutdown has work to do, and gains little.
const hurryStopFor = 2 * time.Second

// hurryStop interrupts the sleeps in a clean shutdown, like [wakeRecovery]. The checkpointer sleeps
// twice for 100 ms while the page writer syncs the files (knl_usync.cpp: PageWriterSync), and a sender
// after its standby has confirmed all WAL (walsender.cpp: WalSndKill). The threads that collect
// statistics can sleep for a second before they notice the shutdown (statctl.cpp, ash.cpp).
func hurryStop(pid int) {
	left := 100 // a server with more threads is still ending its sessions
	eachThread(pid, func(tid int, name string) bool {
		switch name {
		case "checkpointer", "WalSender", "WLMworker", "WLMmonitor", "WLMarbiter", "ashworker", "percentworker":
			_ = postmaster.SignalThread(pid, tid, posix.SIGUSR2) // the thread may have exited
		}
		left--
		return left > 0
	})
}

// sessionsEnd is the timeout for a clean shutdown of a standby.
const sessionsEnd = 30 * time.Second

// halt stops the server before a restart or a copy. It tries a clean shutdown, and falls back to an
// immediate one, which loses no data on a standby but takes longer to recover from. The fallback is
// needed because a client session that misses the shutdown signal can block a clean shutdown; see
// launcher.stop.
func (la *launcher) halt(ctx context.Context) error {
	orderly, cancel := context.WithTimeout(ctx, la.patience)
	defer cancel()
	err := la.stop(orderly, ha.StopFast)
	if err == nil || ctx.Err() != nil || orderly.Err() == nil {
		return err
	}
	la.log.Warn("the server did not shut down cleanly in time", zap.Duration("after", la.patience))
	return la.stop(ctx, ha.StopImmediate)
}
