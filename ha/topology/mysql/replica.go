// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// Detach stops the receiver only. With both threads stopped, MariaDB discards its relay log at the
// next start.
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

// reconnectPatience is how long Reconnect waits for the new connection.
const reconnectPatience = 400 * time.Millisecond

// Reconnect restarts the receiver. It leaves a receiver alone that is not streaming.
func (d *Driver) Reconnect(ctx context.Context, m topology.Member) error {
	restart := false // survives a second attempt on a new session
	return d.operate(ctx, "reconnect", m, func(o *operation) error {
		// Restarting only the receiver is safe only while the applier runs.
		if restart = restart || (o.channel()["replica_io_running"] == "Yes" && applierRuns(o.channel())); !restart {
			return nil
		}
		// The receiver must not stay stopped because the caller gives up.
		steady, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		if err := o.stopReceiver(steady); err != nil {
			return err
		}
		if err := o.onChannel(steady, "START REPLICA IO_THREAD"); err != nil {
			return err
		}
		deadline := time.Now().Add(reconnectPatience)
		return o.await(ctx, func() (bool, error) {
			return o.channel()["replica_io_running"] == "Yes" || time.Now().After(deadline), nil
		})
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
		if err := o.onChannel(ctx, "STOP REPLICA IO_THREAD"); err != nil {
			return err
		}
	}
	if err := o.refresh(ctx); err != nil {
		return err
	}
	if receiverRuns(o.channel()) {
		return errors.New("another session has started the receiver again")
	}
	return nil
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
		return fmt.Errorf("it is not receiving, and lacks %s", p.GTIDs.Subtract(*o.received.GTIDs))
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
			return false, fmt.Errorf("the applier has stopped: %s", cmp.Or(threadError(o.channel(), "sql"), "no error"))
		}
		return done(), nil
	})
}

// rescueRelayLog applies the relay log of a MariaDB replica whose threads are both stopped. Only a
// replica that goes by file position keeps the log when a thread starts.
func (o *operation) rescueRelayLog(ctx context.Context) error {
	c, received := o.channel(), o.received
	err := o.onChannel(ctx, "CHANGE MASTER TO MASTER_USE_GTID = no, RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d", quote(c["relay_log_file"]), c.number("relay_log_pos"))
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

// Follow points a replica or a former primary at parent. A former primary is fenced first. If m has
// transactions that parent will never get, or needs some that parent has purged, the error is
// [topology.ErrNeedsRebuild] and the link stays as it was. The exception is a replica's own errant
// transactions, which did not keep it from replicating before.
func (d *Driver) Follow(ctx context.Context, m, parent topology.Member) error {
	return d.operate(ctx, "repoint", m, func(o *operation) error {
		return d.inspect(ctx, parent, func(source *operation) error {
			return o.follow(ctx, source, m.Sync.Required > 0 || parent.Sync.Required > 0)
		})
	})
}

func (o *operation) follow(ctx context.Context, source *operation, semiSync bool) error {
	if o.variables["server_id"] == source.variables["server_id"] {
		return fmt.Errorf("%s has the same server_id", source.address)
	}
	if err := o.awaitSource(ctx, source); err != nil {
		return err
	}
	c := o.channel()
	switch {
	case c == nil:
		if err := o.demote(ctx, source, semiSync); err != nil {
			return err
		}
	case o.streamsFrom(source):
		if applierRuns(c) {
			return nil
		}
	default:
		if err := o.repoint(ctx, source); err != nil {
			return err
		}
	}
	if err := o.onChannel(ctx, "START REPLICA"); err != nil {
		return err
	}
	err := o.await(ctx, func() (bool, error) {
		c := o.channel()
		if !receiverRuns(c) || !applierRuns(c) {
			return false, errors.New("replication has stopped")
		}
		if c.number("last_io_errno") == codeAccessDenied {
			return false, errors.New("the source rejects the replication account")
		}
		return o.streamsFrom(source), nil
	})
	if cause := cmp.Or(threadError(o.channel(), "io"), threadError(o.channel(), "sql")); err != nil && cause != "" {
		return fmt.Errorf("%w: %s", err, cause)
	}
	return err
}

// streamsFrom reports whether the source has started to send. The receiver says "Yes" earlier, before
// the source has accepted its position.
func (o *operation) streamsFrom(source *operation) bool {
	c := o.channel()
	sameSource := sourceAddress(c) == source.address && c["source_server_id"] == source.variables["server_id"]
	return sameSource && c["replica_io_running"] == "Yes" && c["source_log_file"] != ""
}

// awaitSource waits until source has received all that o has, and checks that it can send the rest.
func (o *operation) awaitSource(ctx context.Context, source *operation) error {
	has := o.received
	if has.IsZero() {
		has = o.applied
	}
	if !source.variables.on("log_bin") || (source.channel() != nil && !source.variables.on("log_replica_updates")) {
		return fmt.Errorf("%s does not write a complete binary log", source.address)
	}
	deadline := time.Now().Add(catchUpPatience)
	var last string
	return source.await(ctx, func() (bool, error) {
		if source.purged.GTIDs != nil && !has.Contains(source.purged) {
			return false, fmt.Errorf("%w: %s has purged %s from its binary log", topology.ErrNeedsRebuild, source.address, source.purged.GTIDs.Subtract(*has.GTIDs))
		}
		theirs := source.received
		if theirs.IsZero() {
			theirs = source.applied
		}
		extra := has.GTIDs.Subtract(*theirs.GTIDs)
		if extra.Empty() || (o.channel() != nil && extra.WrittenBy(cmp.Or(o.variables["server_uuid"], o.variables["server_id"]))) {
			return true, nil
		}
		if text := extra.String(); text != last {
			last, deadline = text, time.Now().Add(catchUpPatience)
		}
		switch {
		case source.channel() == nil:
			return false, fmt.Errorf("%w: it has %s, which %s lacks", topology.ErrNeedsRebuild, extra, source.address)
		case !receiverRuns(source.channel()) || time.Now().After(deadline):
			return false, fmt.Errorf("it has %s, which %s is not receiving", extra, source.address)
		}
		return false, nil
	})
}

// catchUpPatience is how long a new source that is behind may go without progress.
const catchUpPatience = 10 * time.Second

// repoint changes the source of an existing channel, and keeps its login and other options.
func (o *operation) repoint(ctx context.Context, source *operation) error {
	if err := o.readHeartbeats(ctx, o.session); err != nil {
		return err
	}
	c, options := o.channel(), ""
	if c["replica_heartbeat_period"] != "" { // a change of the host would reset it
		options = o.sql(", SOURCE_HEARTBEAT_PERIOD = %.3f", c.seconds("replica_heartbeat_period").Seconds())
	}
	if err := o.stopReceiver(ctx); err != nil {
		return err
	}
	if err := o.awaitSource(ctx, source); err != nil { // it may have received more
		if receiverRuns(c) {
			err = errors.Join(err, o.onChannel(ctx, "START REPLICA IO_THREAD"))
		}
		return err
	}
	// MySQL keeps the relay log if the applier runs during the change. Otherwise the log is lost, so
	// it is applied first. A delayed replica cannot do that, and fetches the transactions again.
	if o.mariaDB || !connectsByGTID(c) {
		if c.number("sql_delay") == 0 {
			if err := o.drain(ctx); err != nil {
				return err
			}
		}
		if err := o.onChannel(ctx, "STOP REPLICA"); err != nil {
			return err
		}
		options += o.byGTID()
	} else if !applierRuns(o.channel()) {
		return fmt.Errorf("the applier has stopped: %s", threadError(o.channel(), "sql"))
	}
	endpoint, err := o.endpoint(source)
	if err != nil {
		return err
	}
	return o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO %s%s", endpoint, options)
}

func (o *operation) byGTID() string {
	return o.sql(o.pick(", SOURCE_AUTO_POSITION = 1", ", MASTER_USE_GTID = slave_pos"))
}

func (o *operation) endpoint(source *operation) (string, error) {
	host, text, err := net.SplitHostPort(source.address)
	if err != nil {
		return "", err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	return o.sql("SOURCE_HOST = %s, SOURCE_PORT = %d", quote(host), port), err
}

// demote fences a former primary and gives it a channel.
func (o *operation) demote(ctx context.Context, source *operation, semiSync bool) error {
	if err := o.fence(ctx); err != nil {
		return err
	}
	if err := o.awaitSource(ctx, source); err != nil { // the fence completes waiting commits
		return err
	}
	if err := o.set(ctx, sourceEnabled, "OFF"); err != nil { // the applier would wait for acknowledgements
		return err
	}
	if semiSync || source.variables.on(sourceEnabled) {
		if err := o.set(ctx, replicaEnabled, "ON"); err != nil {
			return err
		}
	}
	if o.mariaDB {
		if err := o.exec(ctx, "SET GLOBAL gtid_slave_pos = @@global.gtid_current_pos"); err != nil {
			return err
		}
	}
	return o.createChannel(ctx, source)
}

func (o *operation) createChannel(ctx context.Context, source *operation) error {
	account := o.driver.config.Replication
	if account.User == "" {
		login, err := o.driver.login()
		if err != nil {
			return err
		}
		account = topology.Credentials{User: login.user, Password: login.password}
	}
	endpoint, err := o.endpoint(source)
	if err != nil {
		return err
	}
	cipher, err := source.pairs(ctx, "SHOW SESSION STATUS LIKE 'Ssl_cipher'")
	if err != nil {
		return err
	}
	options := ", SOURCE_HEARTBEAT_PERIOD = 0.2, SOURCE_CONNECT_RETRY = 1" + o.pick(", SOURCE_RETRY_COUNT = 604800", "")
	switch {
	case cipher["ssl_cipher"] != "":
		options += ", SOURCE_SSL = 1"
	case o.mysqlSince(80000):
		options += ", GET_SOURCE_PUBLIC_KEY = 1"
	}
	return o.execSecret(ctx, o.sql("CHANGE REPLICATION SOURCE"), o.sql("CHANGE REPLICATION SOURCE TO %s, SOURCE_USER = %s, SOURCE_PASSWORD = %s%s"+options,
		endpoint, quote(account.User), quote(account.Password), o.byGTID()))
}
