// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// A standby starts and stops its WAL receiver only when replay needs more WAL. While replay is
// delayed, paused or blocked, a change of primary_conninfo therefore has no effect.

// replayBlocked is an SQL condition that is true while replay waits for a query on the standby.
const replayBlocked = `EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
	AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event = 'BufferCleanup' OR wait_event LIKE 'RecoveryConflict%'))`

// replayHeld is an SQL condition that is true while replay is blocked, is paused, or waits for
// recovery_min_apply_delay.
const replayHeld = `(` + replayBlocked + ` OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
	AND wait_event IN ('RecoveryApplyDelay', 'RecoveryPause')))`

// unblockReplay is an SQL expression that ends the sessions with an open transaction, if one of them
// blocks replay. A promotion would otherwise wait for max_standby_streaming_delay, which may be
// unlimited.
const unblockReplay = `(SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE ` + replayBlocked + `
	AND backend_type = 'client backend' AND xact_start IS NOT NULL AND application_name <> '` + pgsql.ApplicationName + `')`

const receiverTimeout = "wal_receiver_timeout"

// stopReceiver ends the WAL receiver of a standby with held replay, after primary_conninfo has been
// changed. No SQL function signals the receiver, so the function lowers its timeout until it exits.
// That needs a pause in the stream, so the sender on a running upstream is terminated as well.
func (d *Driver) stopReceiver(ctx context.Context, s session, m topology.Member) error {
	receiver, err := s.Row(ctx, "SELECT pid, setting AS timeout FROM pg_stat_wal_receiver, pg_settings WHERE name = '"+receiverTimeout+"'")
	if err != nil || receiver == nil {
		return err
	}
	saved, err := s.setting(ctx, savedPrefix+receiverTimeout)
	if err == nil && saved == "" {
		err = s.set(ctx, savedPrefix+receiverTimeout, receiver["timeout"])
	}
	if err == nil {
		err = s.set(ctx, receiverTimeout, "1ms")
	}
	if err != nil {
		return err
	}
	const quiet = 300 * time.Millisecond // the receiver checks its timeout after 100 ms without data
	ask := time.Now().Add(quiet)
	return pgsql.Poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		row, err := s.Row(ctx, "SELECT pid FROM pg_stat_wal_receiver")
		if err != nil || row["pid"] != receiver["pid"] {
			return true, err
		}
		if time.Now().After(ask) {
			d.endSender(ctx, m, s.now)
			ask = time.Now().Add(quiet)
		}
		return false, nil
	})
}

// endSender terminates the WAL sender that serves a standby. Other standbys with the same name and
// no slot are disconnected too, and reconnect by themselves.
func (d *Driver) endSender(ctx context.Context, m, now topology.Member) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = d.on(ctx, topology.Member{Address: m.Parent, SystemID: m.SystemID}, func(p session) error { // an upstream that does not answer sends nothing
		return p.Exec(ctx, `SELECT pg_terminate_backend(r.pid) FROM pg_stat_replication r LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid
			WHERE r.application_name = `+pgsql.Literal(now.Name)+" AND coalesce(s.slot_name, '') = "+pgsql.Literal(slotOf(now)))
	})
}

// restoreTimeout undoes the change that stopReceiver made, even in an earlier, interrupted operation.
func (s session) restoreTimeout(ctx context.Context) error {
	saved, err := s.setting(ctx, savedPrefix+receiverTimeout)
	if err != nil || saved == "" {
		return err
	}
	if err := s.restore(ctx, receiverTimeout, saved); err != nil {
		return err
	}
	return s.forget(ctx, receiverTimeout)
}

// relink sets primary_conninfo, and makes sure that the standby leaves its old upstream.
func (d *Driver) relink(ctx context.Context, s session, m topology.Member, conninfo string) error {
	before, err := s.setting(ctx, "primary_conninfo")
	if err == nil {
		err = s.set(ctx, "primary_conninfo", conninfo)
	}
	if err != nil {
		return err
	}
	// After an interrupted Detach, the setting is unchanged although the receiver is still running.
	leaves := before != conninfo || strings.HasSuffix(conninfo, detachSuffix)
	row, err := s.Row(ctx, "SELECT "+replayBlocked+" AS blocked")
	if held := row.Bool("blocked") || pgsql.HoldsReplay(&s.now); err == nil && held && leaves {
		err = d.stopReceiver(ctx, s, m)
	}
	if err != nil {
		return err
	}
	return s.restoreTimeout(ctx)
}
