// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Follow writes the upstream to the managed file, creates this member's slot on the upstream, and
// reloads the server. If the upstream does not respond, slot creation is retried in the background.
// PostgreSQL 12 is restarted instead of reloaded.
func (e *Engine) Follow(ctx context.Context, up ha.Upstream) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("follow", err)
	}
	defer leave()
	if err := e.checkUpstream(up); err != nil {
		return e.failed("follow", err)
	}
	awaited := up.Awaited
	up.Awaited = false // not a setting of the server
	if err = e.follower.follow(ctx, up); err == nil && awaited {
		e.tasks.run(e.follower.unblockReplay)
	}
	return e.failed("follow", err)
}

// checkUpstream rejects an invalid upstream.
func (in *instance) checkUpstream(up ha.Upstream) error {
	if up.Member == in.cfg.Member || up.Address == in.cfg.address() {
		return fmt.Errorf("upstream %s at %s is this member itself", up.Member, up.Address)
	}
	_, _, err := splitAddress(up.Address)
	return err
}

// Detach clears primary_conninfo and waits until the WAL receiver has exited and has not restarted.
// If a partially received segment hides local WAL from the standby, Detach restarts the standby, so
// that the reported position includes all local WAL.
func (e *Engine) Detach(ctx context.Context) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("detach", err)
	}
	defer leave()
	return e.failed("detach", e.follower.follow(ctx, ha.Upstream{}))
}

// follow points a running standby at an upstream, or detaches it if up is zero.
func (fo *follower) follow(ctx context.Context, up ha.Upstream) error {
	srv, err := fo.procs.running()
	if err != nil {
		return err
	}
	standby, refusing, err := fo.local.isStandby(ctx)
	if err != nil {
		return uncertain(err)
	}
	if !standby {
		return ha.ErrWrongMode
	}
	d, err := fo.custodian.checkMayStream(ctx, up)
	if err != nil {
		return err
	}
	if up.Address == "" {
		fo.log.Info("disconnecting from the upstream")
	} else {
		fo.log.Info("setting the upstream", zap.String("upstream", string(up.Member)), zap.String("address", up.Address))
		if _, err := fo.passFile.Password(false); err != nil {
			return err
		}
	}
	old, err := fo.conf.ReadRole()
	if err != nil {
		return err
	}
	if up.Address != "" && (old.Upstream.Address == "" || old.Upstream.Address == up.Address) {
		if err := fo.logins.awaitAdmission(ctx, srv, up); err != nil {
			return err
		}
		if d.Gated && fo.unmanaged() { // the comparison may have failed only because it came before the admission
			if d, err = fo.custodian.checkMayStream(ctx, up); err != nil {
				return err
			}
		}
	}
	if old.Upstream.Address == up.Address && !old.Gated && fo.local.streaming.Load() {
		d.Gated = false // a slow login must not end a working stream
	}
	defer fo.custodian.restartGate(d)
	fo.slots.stop()
	fo.slots.stay(up.Address)
	if err := fo.repoint(ctx, srv, d, refusing); err != nil {
		if up.Address != "" {
			fo.slots.watch(up, true) // the server may have read the change
		}
		return err
	}
	if up.Address == "" && fo.gate.Marks().Allow(custody.Start) {
		err := fo.removePartialSegments(ctx, srv)
		if errors.Is(err, errHiddenWAL) {
			err = fo.launcher.restartToReadWAL(ctx)
		}
		if err != nil {
			return err
		}
	}
	if fo.local.attached(ctx, srv, up) {
		fo.slots.watch(up, false)
	} else {
		fo.slots.maintain(ctx, up)
		if up.Address != "" {
			fo.procs.wakeReceiver() // the receiver's first attempt may have been made before the slot existed
		}
	}
	fo.slots.dropOnFormer(old.Upstream, up)
	return nil
}

// checkReconnect returns an error if the standby is streaming but the upstream would reject its next
// connection. A working connection does not rule this out, because it may use another manager's
// role or may have been opened long ago.
func (lg *logins) checkReconnect(ctx context.Context, srv server, up ha.Upstream) error {
	streams := false
	if lg.local.streaming.Load() {
		_ = lg.local.onSession(ctx, srv, func(conn *pgx.Conn) error { // an error counts as not streaming
			return conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')").Scan(&streams)
		})
	}
	if !streams {
		return nil
	}
	conn, err := lg.peers.replicate(ctx, up, 0)
	switch {
	case err == nil:
		return conn.Close(ctx)
	case sqlstate.Is(err, codeTooMany): // the standby frees a connection slot when it disconnects
		return nil
	}
	return fmt.Errorf("keeping the current replication connection, because a new one would fail: %w", err)
}

// attached waits briefly for the server to stream from an upstream. A newly promoted upstream has
// already created the slots (see reserve) and is too busy to handle a request from every standby. A
// WAL receiver reports "streaming" before it has requested its slot; until the upstream responds,
// all the receiver's timestamps equal its start time (WalReceiverMain in walreceiver.c).
func (s *localServer) attached(ctx context.Context, srv server, up ha.Upstream) bool {
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return false
	}
	const timeout, every = 200 * time.Millisecond, 25 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return engine.Poll(ctx, every, "the WAL receiver to start streaming", func() (streams bool, err error) {
		err = s.onSession(ctx, srv, func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_stat_wal_receiver
				WHERE status = 'streaming' AND sender_host = $1 AND sender_port = $2 AND last_msg_send_time <> last_msg_receipt_time)`, host, int(port)).Scan(&streams)
		})
		return streams, err
	}) == nil
}

// repoint switches the server to another upstream.
func (fo *follower) repoint(ctx context.Context, srv server, d pgconf.RoleSettings, refusing bool) error {
	up := d.Upstream
	if !fo.programs.caps().conninfoReload || fo.followsWrongTimeline(ctx, up) {
		if err := fo.launcher.stop(ctx, ha.StopFast); err != nil {
			return err
		}
		var args []string
		if up.Address == "" { // the upstream may have announced a timeline that the data has diverged from
			args = []string{"-c", "recovery_target_timeline=current"} // leave the archive enabled: a promotion checks it for used timeline IDs
		}
		return fo.managed.retryWithLimits(ctx, func() error { return fo.launcher.launch(ctx, d, ha.StartStandby, args...) })
	}
	if up.Address != "" {
		if err := fo.dir.MarkInUse(); err != nil {
			return err
		}
	}
	if err := fo.managed.applyRole(d); err != nil {
		return err
	}
	if err := fo.conf.ClearAuto(d); err != nil {
		return err
	}
	if up.Address == "" {
		return fo.detached(ctx, srv, refusing)
	}
	if refusing { // the server accepts no sessions, so the reload cannot be verified
		return postmaster.Signal(srv.pid, sigReload)
	}
	info, err := fo.conf.ReadManaged("primary_conninfo") // a new value could differ in hostaddr
	if err != nil {
		return err
	}
	if err := fo.managed.reread(ctx, srv, "primary_conninfo", info); err != nil {
		return err
	}
	return fo.endIdleReceiver(ctx)
}

// endIdleReceiver terminates an idle WAL receiver. A receiver that has reached the end of its
// upstream's timeline keeps its connection, and recovery reuses it instead of starting a new one
// (see the top of src/backend/replication/walreceiver.c). A change to primary_conninfo does not
// always terminate such a receiver, which would then keep receiving from the old upstream.
func (fo *follower) endIdleReceiver(ctx context.Context) error {
	pid, idle, err := fo.receiver(ctx, false)
	if err != nil {
		return uncertain(err)
	}
	if idle {
		return postmaster.Signal(pid, syscall.SIGTERM) // the signal that recovery itself uses
	}
	return nil
}

// detached reloads the server without an upstream and waits until two consecutive checks find no
// WAL receiver. Recovery may start a receiver with the old settings, and stops that receiver after
// reading the change. An idle receiver would never exit, so it is terminated here; see
// endIdleReceiver.
func (fo *follower) detached(ctx context.Context, srv server, refusing bool) error {
	if refusing {
		if err := postmaster.Signal(srv.pid, sigReload); err != nil {
			return err
		}
	} else if err := fo.managed.reload(ctx, srv, "primary_conninfo", ""); err != nil {
		return err
	}
	const enough = 3
	const timeout = time.Second // for a receiver that does not report its state
	gone, began := 0, time.Now()
	return poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		pid, idle, err := fo.receiver(ctx, refusing)
		if err != nil && ctx.Err() == nil {
			return false, uncertain(err)
		}
		if err != nil {
			gone = 0
			return false, nil
		}
		if pid != 0 {
			gone = 0
			if idle || time.Since(began) > timeout {
				return false, postmaster.Signal(pid, syscall.SIGTERM)
			}
			return false, nil
		}
		gone++
		return gone >= enough, nil
	})
}

// receiver returns the process ID of the WAL receiver, or 0 if there is none. It scans the
// processes where that is supported, and queries the server otherwise.
func (in *instance) receiver(ctx context.Context, refusing bool) (pid int, idle bool, err error) {
	if postmaster.CanScan {
		return in.procs.receiver()
	}
	if refusing {
		return 0, false, fmt.Errorf("the server is not yet consistent and does not accept queries")
	}
	err = in.local.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT coalesce(max(pid), 0), coalesce(bool_or(status = 'waiting'), false) FROM pg_stat_wal_receiver").Scan(&pid, &idle)
	})
	return pid, idle, err
}
