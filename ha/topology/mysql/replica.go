// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/topology"
)

// Detach stops the replica's receiver thread and leaves the applier running. If both threads were
// stopped, MariaDB would discard its relay log when replication next starts.
func (d *Driver) Detach(ctx context.Context, m topology.Member) (received topology.Position, err error) {
	err = d.operate(ctx, "detach", m, func(o *operation) error {
		if err := o.stopReceiver(ctx); err != nil {
			return err
		}
		if o.received.IsZero() {
			if err := o.drain(ctx); err != nil {
				return err
			}
		}
		received = o.received
		return nil
	})
	return received, err
}

// WaitApplied starts the applier if necessary, and waits until it has reached p.
func (d *Driver) WaitApplied(ctx context.Context, m topology.Member, p topology.Position) error {
	return d.operate(ctx, "apply the received transactions on", m, func(o *operation) error {
		if p.GTIDs == nil {
			return errors.New("the position has no GTIDs")
		}
		return o.apply(ctx, p)
	})
}

func (o *operation) stopReceiver(ctx context.Context) error {
	c := o.channel()
	if c == nil {
		return nil
	}
	if !applierRuns(c) && (receiverRuns(c) || !o.mariaDB) {
		if err := o.onChannel(ctx, "START REPLICA SQL_THREAD"); err != nil {
			return err
		}
	}
	if receiverRuns(c) {
		if err := o.hastenStop(ctx); err != nil {
			return err
		}
		if err := o.onChannel(ctx, "STOP REPLICA IO_THREAD"); err != nil {
			return err
		}
	}
	if err := o.refresh(ctx); err != nil {
		return err
	}
	if receiverRuns(o.channel()) {
		return errors.New("another session has restarted the replication receiver thread")
	}
	return nil
}

// hastenStop kills the receiver thread to avoid a two-second delay in STOP SLAVE on MariaDB. A
// semi-sync receiver connects to its source once more while shutting down. If the source does not
// respond, that attempt blocks until STOP SLAVE signals the thread a second time. If the thread has
// already been killed, the first signal is enough.
func (o *operation) hastenStop(ctx context.Context) error {
	if !o.mariaDB || !o.variables.on(replicaEnabled) || !o.connected() || o.shared {
		return nil
	}
	thread, err := o.row(ctx, "SELECT id FROM information_schema.processlist WHERE command = 'Slave_IO'")
	if thread != nil {
		err = o.exec(ctx, fmt.Sprint("KILL CONNECTION ", thread.number("id")), "DO SLEEP(0.02)")
	}
	if o.broken {
		return err
	}
	return nil // if privileges are missing, stopping the receiver just takes longer
}

// drain applies the whole relay log. The receiver must be stopped.
func (o *operation) drain(ctx context.Context) error {
	if !o.received.IsZero() {
		return o.apply(ctx, o.received)
	}
	if err := o.onChannel(ctx, "START REPLICA SQL_THREAD"); err != nil {
		return err
	}
	return o.awaitApplier(ctx, func() bool { return !o.received.IsZero() })
}

// apply waits until the server has applied p.
func (o *operation) apply(ctx context.Context, p topology.Position) error {
	done := func() bool { return o.applied.Contains(p) }
	c := o.channel()
	switch {
	case done():
		return nil
	case !receiverRuns(c) && !o.received.IsZero() && !o.received.Contains(p):
		return fmt.Errorf("the replica is not receiving from its source, and lacks %s", p.GTIDs.Subtract(*o.received.GTIDs))
	case applierRuns(c):
		return o.awaitApplier(ctx, done)
	case o.mariaDB && !receiverRuns(c) && connectsByGTID(c):
		return o.rescueRelayLog(ctx)
	}
	if err := o.onChannel(ctx, "START REPLICA SQL_THREAD"); err != nil {
		return err
	}
	return o.awaitApplier(ctx, done)
}

func (o *operation) awaitApplier(ctx context.Context, done func() bool) error {
	return o.await(ctx, func() (bool, error) {
		if !done() && !applierRuns(o.channel()) {
			return false, o.applierStopped()
		}
		return done(), nil
	})
}

func (o *operation) applierStopped() error {
	return fmt.Errorf("the replication applier has stopped: %s", cmp.Or(threadError(o.channel(), "sql"), "no error"))
}

// rescueRelayLog applies the relay log of a MariaDB replica whose threads are both stopped. When a
// thread starts, MariaDB discards that log unless the replica replicates by file position instead
// of GTID.
func (o *operation) rescueRelayLog(ctx context.Context) error {
	c, received := o.channel(), o.received
	err := o.onChannel(ctx, "CHANGE MASTER TO MASTER_USE_GTID = no, RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d",
		quote(c["relay_log_file"]), c.number("relay_log_pos"))
	if err != nil {
		return err
	}
	if err := o.onChannel(ctx, "START REPLICA SQL_THREAD"); err != nil {
		return err
	}
	if err := o.awaitApplier(ctx, func() bool { return o.applied.Contains(received) }); err != nil {
		return err
	}
	if err := o.onChannel(ctx, "STOP REPLICA"); err != nil {
		return err
	}
	if err := o.onChannel(ctx, "CHANGE MASTER TO MASTER_USE_GTID = slave_pos"); err != nil {
		return err
	}
	return o.refresh(ctx)
}
