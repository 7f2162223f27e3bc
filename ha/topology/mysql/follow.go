// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// Follow points a replica or a former primary at parent. A former primary is fenced first. Follow
// returns [topology.ErrNeedsRebuild] and leaves the replication link unchanged if m has transactions
// that parent will never get, or if m needs transactions that parent has purged. A replica's own
// errant transactions do not cause this error, because the replica was already replicating despite
// them. A replica whose applier had already failed is attached so that it receives transactions.
func (d *Driver) Follow(ctx context.Context, m, parent topology.Member) error {
	return d.operate(ctx, "repoint", m, func(o *operation) error {
		return d.inspect(ctx, parent, func(source *operation) error {
			return o.pausingOthers(ctx, m, func() error { return o.follow(ctx, m, source, m.Sync.Required > 0 || parent.Sync.Required > 0) })
		})
	})
}

func (o *operation) follow(ctx context.Context, m topology.Member, source *operation, semiSync bool) error {
	if o.variables["server_id"] == source.variables["server_id"] {
		return fmt.Errorf("%s has the same server_id", source.address)
	}
	account, err := o.driver.replicationAccount()
	if err != nil {
		return err
	}
	if err := o.awaitSource(ctx, source); err != nil {
		return err
	}
	c := o.channel()
	broken := m.Upstream != nil && m.Upstream.ApplyError != ""
	switch {
	case c == nil:
		if err := o.demote(ctx, source, semiSync); err != nil {
			return err
		}
		if err := o.createChannel(ctx, m, source, account); err != nil {
			return err
		}
	case o.streamsFrom(source):
		if applierRuns(c) {
			return nil
		}
	default:
		if err := o.repoint(ctx, source, broken); err != nil {
			return err
		}
		// An earlier attempt may have created this channel with the wrong password.
		if c.number("last_io_errno") == codeAccessDenied && c["source_user"] == account.User {
			if err := o.setLogin(ctx, account, ""); err != nil {
				return err
			}
		}
	}
	err = o.startStreaming(ctx, source, broken)
	if o.channel().number("last_io_errno") == codeInsecureLogin {
		// The old source accepted this login only because it had the password in its cache.
		if err = o.secureLogin(ctx, source); err == nil {
			err = o.startStreaming(ctx, source, broken)
		}
	}
	if cause := cmp.Or(threadError(o.channel(), "io"), threadError(o.channel(), "sql")); err != nil && cause != "" {
		return fmt.Errorf("%w: %s", err, cause)
	}
	return err
}

func (o *operation) startStreaming(ctx context.Context, source *operation, broken bool) error {
	if err := o.onChannel(ctx, "START REPLICA"); err != nil {
		return err
	}
	return o.await(ctx, func() (bool, error) {
		c := o.channel()
		if !receiverRuns(c) || (!applierRuns(c) && !broken) {
			return false, errors.New("replication has stopped")
		}
		if n := c.number("last_io_errno"); n == codeInsecureLogin || slices.Contains(loginErrors, uint16(n)) {
			return false, errors.New("the source rejects the replication account")
		}
		return o.streamsFrom(source), nil
	})
}

func (o *operation) secureLogin(ctx context.Context, source *operation) error {
	option, err := o.securityOption(ctx, source)
	if err != nil {
		return err
	}
	if err := o.stopReceiver(ctx); err != nil {
		return err
	}
	return o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO %s", option)
}

// securityOption returns the option that protects the replication password. It selects TLS if the
// driver's own connection to the source uses TLS. Otherwise it selects the source's public key, if
// this release needs one.
func (o *operation) securityOption(ctx context.Context, source *operation) (string, error) {
	status, err := source.pairs(ctx, "SHOW SESSION STATUS LIKE 'Ssl_cipher'")
	switch {
	case status["ssl_cipher"] != "":
		return o.sql("SOURCE_SSL = 1"), err
	case o.mysqlSince(80000):
		return o.sql("GET_SOURCE_PUBLIC_KEY = 1"), err
	}
	return o.sql("SOURCE_SSL = 0"), err
}

// streamsFrom reports whether the source has started to send events. The receiver's status "Yes" is
// not enough, because it appears before the source has accepted the replica's position.
func (o *operation) streamsFrom(source *operation) bool {
	c := o.channel()
	sameSource := sourceAddress(c) == source.address && c["source_server_id"] == source.variables["server_id"]
	return sameSource && c["replica_io_running"] == "Yes" && c["source_log_file"] != ""
}

// awaitSource waits until the source has received everything that this server has, and checks that
// the source can supply the transactions that this server lacks.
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
		extra := o.fromCluster(has.GTIDs.Subtract(*theirs.GTIDs), *theirs.GTIDs)
		if extra.Empty() {
			return true, nil
		}
		if text := extra.String(); text != last {
			last, deadline = text, time.Now().Add(catchUpPatience)
		}
		switch {
		case source.channel() == nil:
			return false, fmt.Errorf("%w: the server has transactions %s, which %s lacks", topology.ErrNeedsRebuild, extra, source.address)
		case !receiverRuns(source.channel()) || time.Now().After(deadline):
			return false, fmt.Errorf("the server has transactions %s, which %s is not receiving", extra, source.address)
		}
		return false, nil
	})
}

// fromCluster removes the transactions that a replica did not get from its cluster: its own, and those
// of its other sources. The cluster argument is the position of another member.
func (o *operation) fromCluster(extra, cluster topology.GTIDSet) topology.GTIDSet {
	c := o.channel()
	if c == nil {
		return extra
	}
	for _, origin := range extra.Origins() {
		own := origin == cmp.Or(o.variables["server_uuid"], o.variables["server_id"])
		familiar := origin == cmp.Or(c["source_uuid"], c["source_server_id"]) || (origin != "*" && slices.Contains(cluster.Origins(), origin))
		if own || (o.shared && !familiar) {
			extra = extra.Without(origin)
		}
	}
	return extra
}

// catchUpPatience is how long to wait for a lagging new source that makes no progress.
const catchUpPatience = 10 * time.Second

// repoint changes the source of an existing channel, and keeps its login and other options.
func (o *operation) repoint(ctx context.Context, source *operation, broken bool) error {
	if err := o.readHeartbeats(ctx, o.session); err != nil {
		return err
	}
	c, options := o.channel(), ""
	if c["replica_heartbeat_period"] != "" { // changing the source host would reset the heartbeat period
		options = o.sql(", SOURCE_HEARTBEAT_PERIOD = %.3f", c.seconds("replica_heartbeat_period").Seconds())
	}
	if err := o.stopReceiver(ctx); err != nil {
		return err
	}
	if err := o.awaitSource(ctx, source); err != nil { // the replica may have received more transactions
		if receiverRuns(c) {
			err = errors.Join(err, o.onChannel(ctx, "START REPLICA IO_THREAD"))
		}
		return err
	}
	// MySQL keeps the relay log if the applier is running while the source is changed. In all other
	// cases the relay log is discarded.
	if o.mariaDB || !connectsByGTID(c) || broken {
		if err := o.releaseRelayLog(ctx, source, broken); err != nil {
			return err
		}
		options += o.byGTID()
	} else if !applierRuns(o.channel()) {
		return o.applierStopped()
	}
	endpoint, err := o.endpoint(source)
	if err != nil {
		return err
	}
	return o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO %s%s", endpoint, options)
}

// releaseRelayLog stops the channel once its relay log is no longer needed. If the source has applied
// those transactions and can send them again, there is no need to wait for the applier, which may be
// delayed, blocked or broken.
func (o *operation) releaseRelayLog(ctx context.Context, source *operation, broken bool) error {
	stuck := broken || o.channel().number("sql_delay") > 0
	resendable := source.purged.GTIDs == nil || o.applied.Contains(source.purged)
	if stuck && !resendable {
		return fmt.Errorf("%w: %s has purged transactions that the replica has not applied, and a change of source would discard its relay log",
			topology.ErrNeedsRebuild, source.address)
	}
	known := !o.received.IsZero() && source.purged.GTIDs != nil
	if safe := known && resendable && source.channel() == nil; !safe && !stuck {
		if err := o.drain(ctx); err != nil {
			return err
		}
	}
	return o.stopApplier(ctx)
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

// demote fences a former primary and prepares it to be a replica.
func (o *operation) demote(ctx context.Context, source *operation, semiSync bool) error {
	if err := o.fence(ctx); err != nil {
		return err
	}
	if err := o.awaitSource(ctx, source); err != nil { // check again, because fencing lets waiting commits complete
		return err
	}
	if err := o.set(ctx, sourceEnabled, "OFF"); err != nil { // otherwise the applier would wait for acknowledgements
		return err
	}
	if semiSync || source.variables.on(sourceEnabled) {
		if err := o.set(ctx, replicaEnabled, "ON"); err != nil {
			return err
		}
	}
	return nil
}

func (d *Driver) replicationAccount() (topology.Credentials, error) {
	if d.config.Replication.User != "" {
		return d.config.Replication, nil
	}
	login, err := d.login()
	return topology.Credentials{User: login.user, Password: login.password}, err
}

// createChannel sets up replication on a former primary.
func (o *operation) createChannel(ctx context.Context, m topology.Member, source *operation, account topology.Credentials) error {
	kept, err := o.reuseChannel(ctx, source)
	if err == nil && o.mariaDB {
		err = o.exec(ctx, "SET GLOBAL gtid_slave_pos = @@global.gtid_current_pos")
	}
	if err != nil {
		return err
	}
	endpoint, err := o.endpoint(source)
	if err != nil {
		return err
	}
	if kept {
		return o.onChannel(ctx, "CHANGE REPLICATION SOURCE TO %s%s", endpoint, o.byGTID())
	}
	security, err := o.securityOption(ctx, source)
	if err != nil {
		return err
	}
	if m.Binlog != nil && m.Binlog.TLS.Enabled {
		security = o.tlsOptions(m.Binlog.TLS)
	}
	retries := o.pick(", SOURCE_RETRY_COUNT = 604800", "")
	return o.setLogin(ctx, account, o.sql(", %s, %s, SOURCE_HEARTBEAT_PERIOD = 0.2, SOURCE_CONNECT_RETRY = 1"+retries, endpoint, security)+o.byGTID())
}

// setLogin changes the replication channel's account and applies any additional options.
func (o *operation) setLogin(ctx context.Context, account topology.Credentials, options string) error {
	statement := o.sql("CHANGE REPLICATION SOURCE TO SOURCE_USER = %s, SOURCE_PASSWORD = %s%s", quote(account.User), quote(account.Password), options)
	return o.execSecret(ctx, o.sql("CHANGE REPLICATION SOURCE"), o.forChannel(statement))
}
