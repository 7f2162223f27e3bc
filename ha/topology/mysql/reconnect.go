// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

const (
	// connectPatience is the time allowed for a source to accept a replica's connection. It equals
	// the minimum value of replica_net_timeout.
	connectPatience = time.Second
	// reconnectTimeout is the time limit for Reconnect, which runs to completion even if its caller's
	// context is canceled.
	reconnectTimeout = 15 * time.Second
)

// Reconnect restarts a replica's receiver thread if it is streaming, and waits up to about a second
// for streaming to resume. Reconnect does nothing if the applier is stopped, because a restart
// could then discard the relay log.
func (d *Driver) Reconnect(ctx context.Context, m topology.Member) error {
	return d.operate(ctx, "reconnect", m, func(o *operation) error {
		if !o.connected() || !applierRuns(o.channel()) {
			return nil
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reconnectTimeout)
		defer cancel()
		if o.mariaDB {
			return o.restartReceiver(ctx, connectPatience)
		}
		// If a receiver hangs while connecting, MySQL needs two seconds to stop it, which would
		// delay a failover. A short timeout ends the connection attempt before the failover has to
		// stop the receiver.
		timeout, err := o.row(ctx, "SELECT @@global."+o.netTimeout()+" AS seconds")
		if err != nil {
			return err
		}
		if err := o.exec(ctx, "SET GLOBAL "+o.netTimeout()+" = 1"); err != nil {
			return err
		}
		err = o.restartReceiver(ctx, 2*connectPatience)
		err = errors.Join(err, d.use(ctx, m.Address, func(s *session) error {
			return s.exec(ctx, fmt.Sprint("SET GLOBAL ", s.netTimeout(), " = ", timeout.number("seconds")))
		}))
		if err != nil || !o.connected() {
			return err
		}
		return o.restartReceiver(ctx, connectPatience) // a connection keeps the timeout that it started with
	})
}

func (r release) netTimeout() string {
	if r.mysqlSince(80026) {
		return "replica_net_timeout"
	}
	return "slave_net_timeout"
}

func (o *operation) connected() bool { return o.channel()["replica_io_running"] == "Yes" }

// restartReceiver restarts the receiver. It returns when the receiver has connected or failed, or
// when the given time has passed.
func (o *operation) restartReceiver(ctx context.Context, patience time.Duration) error {
	if err := o.stopReceiver(ctx); err != nil {
		return err
	}
	if err := o.onChannel(ctx, "START REPLICA IO_THREAD"); err != nil {
		return err
	}
	deadline := time.Now().Add(patience)
	return o.await(ctx, func() (bool, error) {
		return o.connected() || threadError(o.channel(), "io") != "" || time.Now().After(deadline), nil
	})
}
