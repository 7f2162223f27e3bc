// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file handles replicas that do not apply their relay log promptly.

const (
	// lockPatience is how long a failover waits for a client to release a lock.
	lockPatience = time.Second
	// restoreTimeout limits restoring a channel's settings, which continues after a cancellation.
	restoreTimeout = 15 * time.Second

	// lockedApplier is the condition for a replication thread that waits for a client's lock. Brief
	// waits for a table are normal.
	lockedApplier = "(user = 'system user' AND state LIKE 'Waiting for%lock' AND (time > 1 OR state NOT LIKE '%table%'))"
)

// waitsForLock reports whether a thread's state names a lock, such as "Waiting for commit lock".
func waitsForLock(thread row) bool {
	return strings.HasPrefix(thread["state"], "Waiting for") && strings.HasSuffix(thread["state"], " lock")
}

// readBackupLock finds the session that has run FLUSH TABLES WITH READ LOCK on a replica. MariaDB
// does not show that lock until a thread waits for it.
func (r *reading) readBackupLock(ctx context.Context, s *session) error {
	if !r.mysqlSince(80000) || len(r.channels) == 0 {
		return nil
	}
	holder, err := s.row(ctx, "SELECT (SELECT processlist_id FROM performance_schema.threads WHERE thread_id = owner_thread_id) AS id "+
		"FROM performance_schema.metadata_locks WHERE object_type = 'GLOBAL' AND lock_type = 'SHARED' AND lock_status = 'GRANTED'")
	r.lockHolder = holder["id"]
	return r.optional(selectPrivilege, err)
}

// hindrance returns the value of Member.Hindrance.
func (r *reading) hindrance() string {
	limit := r.variables.number("max_connections")
	switch i := slices.IndexFunc(r.threads, waitsForLock); {
	case r.lockHolder != "":
		return "session " + r.lockHolder + " holds the global read lock (FLUSH TABLES WITH READ LOCK)"
	case i >= 0:
		return "a client's lock blocks its applier (" + r.threads[i]["state"] + ")"
	case limit > 0 && r.status.number("threads_connected") >= limit:
		return "its connections are exhausted (max_connections = " + r.variables["max_connections"] + ")"
	}
	return ""
}

// hindered reads whether clients currently hinder the replica.
func (o *operation) hindered(ctx context.Context) (_ bool, err error) {
	if o.threads, err = o.query(ctx, "SELECT id, state FROM information_schema.processlist WHERE "+lockedApplier); err != nil {
		return false, err
	}
	if o.status, err = o.pairs(ctx, "SHOW GLOBAL STATUS LIKE 'Threads_connected'"); err != nil {
		return false, err
	}
	err = o.readBackupLock(ctx, o.session)
	return o.hindrance() != "", err
}

// ApplyReceived applies the whole relay log of a detached replica. It suspends a configured delay,
// and disconnects the replica's clients if they hinder it for more than a second.
func (d *Driver) ApplyReceived(ctx context.Context, m topology.Member) error {
	return d.operate(ctx, "apply the received transactions on", m, func(o *operation) error {
		if o.channel() == nil {
			return nil
		}
		if err := o.stopReceiver(ctx); err != nil {
			return err
		}
		// After an interruption, only the snapshot still has the delay.
		delay := o.channel().seconds("sql_delay")
		if m.Upstream != nil {
			delay = max(delay, m.Upstream.Delay)
		}
		if delay > 0 {
			return o.applyEarly(ctx, delay)
		}
		return o.drainDespiteClients(ctx)
	})
}

func (o *operation) drainDespiteClients(ctx context.Context) error {
	if o.received.IsZero() || !applierRuns(o.channel()) {
		if err := o.drain(ctx); err != nil {
			return err
		}
	}
	return o.awaitDespiteClients(ctx, o.received)
}

// awaitDespiteClients waits until the running applier has reached p and no client hinders the server.
func (o *operation) awaitDespiteClients(ctx context.Context, p topology.Position) error {
	free, disconnected := time.Now(), false
	return o.await(ctx, func() (bool, error) {
		hindered, err := o.hindered(ctx)
		switch done := o.applied.Contains(p); {
		case err != nil:
			return false, err
		case done && (!hindered || disconnected):
			return true, nil
		case !done && !applierRuns(o.channel()):
			return false, o.applierStopped()
		case !hindered:
			free = time.Now()
		case time.Since(free) > lockPatience:
			clients, err := o.clients(ctx)
			if err != nil {
				return false, err
			}
			free, disconnected = time.Now(), true
			return false, o.disconnect(ctx, clients, "")
		}
		return false, nil
	})
}

// applyEarly applies the relay log of a delayed replica, and then restores the delay. Changing the
// delay discards the relay log, unless the same statement names a position in it. That in turn is
// allowed only without GTID positioning.
func (o *operation) applyEarly(ctx context.Context, delay time.Duration) error {
	received := o.received
	if received.IsZero() {
		return errors.New("the delayed replica does not replicate by GTID, so its position is unknown")
	}
	if !o.applied.Contains(received) {
		if err := o.stopApplier(ctx); err != nil {
			return err
		}
		c := o.channel()
		err := o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 0, %s, RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d",
			o.sql(o.pick("SOURCE_AUTO_POSITION = 0", "MASTER_USE_GTID = no")), quote(c["relay_log_file"]), c.number("relay_log_pos"))
		if err == nil {
			err = o.onChannel(ctx, "START REPLICA SQL_THREAD")
		}
		if err == nil {
			err = o.awaitDespiteClients(ctx, received)
		}
		if err != nil { // restoring the delay now would discard the rest of the relay log
			return fmt.Errorf("%w; the replica's delay of %v may be off", err, delay)
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreTimeout)
	defer cancel()
	return o.resetRelayLog(ctx, delay)
}

// DiscardReceived removes the relay log of a detached replica.
func (d *Driver) DiscardReceived(ctx context.Context, m topology.Member) error {
	return d.operate(ctx, "discard the relay log of", m, func(o *operation) error {
		if c := o.channel(); c == nil || receiverRuns(c) {
			return errors.New("the server is not a detached replica")
		}
		return o.resetRelayLog(ctx, o.channel().seconds("sql_delay"))
	})
}

// resetRelayLog leaves the replica detached, with an empty relay log and the given delay.
func (o *operation) resetRelayLog(ctx context.Context, delay time.Duration) error {
	if err := o.stopApplier(ctx); err != nil {
		return err
	}
	if err := o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = %d%s", int64(delay.Seconds()), o.byGTID()); err != nil {
		return err
	}
	// MariaDB reports the discarded transactions as received until a thread starts.
	if err := o.onChannel(ctx, "START REPLICA SQL_THREAD"); err != nil {
		return err
	}
	return o.refresh(ctx)
}

// stopApplier stops the channel's threads. STOP REPLICA would wait for an applier that a lock blocks,
// so such a thread is killed first, which rolls its transaction back.
func (o *operation) stopApplier(ctx context.Context) error {
	if _, err := o.hindered(ctx); err != nil {
		return err
	}
	if !o.shared { // the thread could belong to another channel
		if err := o.disconnect(ctx, o.threads, ""); err != nil {
			return err
		}
	}
	if err := o.onChannel(ctx, "STOP REPLICA"); err != nil {
		return err
	}
	return o.refresh(ctx)
}
