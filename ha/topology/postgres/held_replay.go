// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// A standby starts and stops its WAL receiver only when replay needs more WAL. While replay is
// delayed or paused, a change of primary_conninfo therefore has no effect.

// replayHeld is an SQL condition that is true while replay waits for recovery_min_apply_delay, or
// is paused.
const replayHeld = `EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event IN ('RecoveryApplyDelay', 'RecoveryPause'))`

const receiverTimeout = "wal_receiver_timeout"

// holdsReplay reports whether a standby is configured to delay replay, or has paused it.
func holdsReplay(m topology.Member) bool {
	return m.Upstream != nil && (m.Upstream.Delay > 0 || !m.Upstream.Applying)
}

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
	_, detached, _ := parsePrimaryConninfo(conninfo) // the caller has formatted the value
	if err == nil && holdsReplay(s.now) && (detached || before != conninfo) {
		err = d.stopReceiver(ctx, s, m)
	}
	if err != nil {
		return err
	}
	return s.restoreTimeout(ctx)
}
