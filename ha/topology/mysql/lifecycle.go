// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/plan"
)

// Start runs Config.StartCommand if nothing listens at the address, and waits for the server.
func (d *Driver) Start(ctx context.Context, m topology.Member) error {
	if !d.Supports(topology.OpStart, m) {
		return describe("start", m, fmt.Errorf("%w: no start command is configured", errors.ErrUnsupported))
	}
	return describe("start", m, d.start(ctx, m, time.Time{}))
}

// start waits until the server is up and its start time differs from the given one. If the server
// is not listening, start runs Config.StartCommand, provided that it is set.
func (d *Driver) start(ctx context.Context, m topology.Member, old time.Time) error {
	launch := d.Supports(topology.OpStart, m)
	var last error
	err := poll(ctx, func() (bool, error) {
		var now topology.Member
		now, last = d.Probe(ctx, m.Address)
		switch topology.FailureOf(last) {
		case topology.Denied, topology.Foreign, topology.NotAllowed:
			return false, last
		case topology.Refused:
			if launch {
				launch = false
				return false, d.run(ctx, m, d.config.StartCommand)
			}
		}
		return last == nil && (old.IsZero() || !now.Started.Equal(old)), nil
	})
	if err != nil && ctx.Err() != nil {
		return errors.Join(fmt.Errorf("the server has not started: %w", err), last)
	}
	return err
}

// run runs a command on a member's host.
func (d *Driver) run(ctx context.Context, m topology.Member, command []string, env ...string) error {
	host, _, err := net.SplitHostPort(m.Address)
	if err != nil {
		return err
	}
	env = slices.Concat(d.config.Hosts.Env, env, []string{"GAUSSKIT_MEMBER=" + m.Address})
	result, err := d.config.Hosts.Executor.Run(ctx, host, plan.Command{Args: command, Env: env})
	if err == nil && result.Exit != 0 {
		err = fmt.Errorf("%s exited with status %d: %.500s", command[0], result.Exit, bytes.TrimSpace(result.Stderr))
	}
	return err
}

// Stop shuts a server down. A primary is fenced first, because a shutdown would otherwise report
// success for commits that are still waiting for a replica. A replica first applies its relay log,
// which a restart may discard.
func (d *Driver) Stop(ctx context.Context, m topology.Member) error {
	err := d.inspectAny(ctx, m, func(o *operation) error {
		if err := o.prepareShutdown(ctx, m); err != nil {
			return err
		}
		if err := o.exec(ctx, "SHUTDOWN"); err != nil && !o.broken {
			return err
		}
		o.broken = false // do not retry, because the server is shutting down
		return nil
	})
	if err != nil && topology.FailureOf(err) != topology.Refused {
		return describe("stop", m, err)
	}
	return describe("stop", m, poll(ctx, func() (bool, error) {
		_, err := d.Probe(ctx, m.Address)
		return topology.FailureOf(err) == topology.Refused, nil
	}))
}

func (o *operation) prepareShutdown(ctx context.Context, m topology.Member) error {
	if c := o.channel(); c != nil {
		if o.applied.IsZero() || !applierRuns(c) || c.number("sql_delay") > 0 {
			return nil
		}
		if err := o.stopReceiver(ctx); err != nil {
			return err
		}
		return o.drain(ctx)
	}
	if err := o.fence(ctx); err != nil {
		return err
	}
	if o.applied.IsZero() {
		return nil
	}
	// A replica that is slow or unreachable delays the shutdown, but does not prevent it.
	wait, cancel := context.WithTimeout(ctx, catchUpPatience)
	defer cancel()
	for _, replica := range m.Downstreams {
		if replica.Member == "" {
			continue
		}
		_ = o.driver.inspect(wait, topology.Member{Address: replica.Member}, func(r *operation) error {
			return r.await(wait, func() (bool, error) { return r.received.Contains(o.applied) || !receiverRuns(r.channel()), nil })
		})
	}
	return nil
}

// Rejoin fences a former primary and attaches it to parent. MySQL cannot rewind, so the error is
// [topology.ErrNeedsRebuild] if the member has a transaction that parent lacks.
func (d *Driver) Rejoin(ctx context.Context, m, parent topology.Member) error {
	if d.Supports(topology.OpStart, m) {
		if err := d.Start(ctx, m); err != nil {
			return err
		}
	}
	err := d.operate(ctx, "rejoin", m, func(o *operation) error {
		if o.channel() == nil {
			return o.fence(ctx)
		}
		return d.inspect(ctx, parent, func(source *operation) error {
			if source.channel() == nil && !o.received.IsZero() && !source.applied.Contains(o.received) {
				return fmt.Errorf("%w: the server has transactions %s, which %s lacks",
					topology.ErrNeedsRebuild, o.received.GTIDs.Subtract(*source.applied.GTIDs), parent.Address)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return d.Follow(ctx, m, parent)
}

// Rebuild replaces the member's data with a copy of parent. After a clone, the server must be
// restarted: by its supervisor, such as systemd, or else by Config.StartCommand. A parent that lacks
// the file of a tablespace is not copied.
func (d *Driver) Rebuild(ctx context.Context, m, parent topology.Member) error {
	if !d.Supports(topology.OpRebuild, m) {
		return describe("rebuild", m, fmt.Errorf("%w: a rebuild needs GTIDs, and either MySQL 8.0.17 or later or a rebuild command", errors.ErrUnsupported))
	}
	if err := d.checkDonor(ctx, parent); err != nil {
		return describe("rebuild", m, err)
	}
	if d.canRun(d.config.RebuildCommand) {
		return d.rebuildByCommand(ctx, m, parent)
	}
	if d.Supports(topology.OpStart, m) {
		if err := d.Start(ctx, m); err != nil {
			return err
		}
	}
	var started time.Time
	err := d.operate(ctx, "rebuild", m, func(o *operation) error {
		started = o.started
		return d.inspect(ctx, parent, func(donor *operation) error { return o.clone(ctx, donor) })
	})
	if err != nil {
		return err
	}
	if err := d.start(ctx, m, started); err != nil {
		return describe("rebuild", m, err)
	}
	// The copy inherits any replication channel from the donor. Once that channel is removed, Follow
	// sets the member up like a former primary.
	err = d.operate(ctx, "rebuild", m, func(o *operation) error {
		status, err := o.row(ctx, "SELECT state, error_message FROM performance_schema.clone_status")
		if err != nil {
			return err
		}
		if status["state"] != "Completed" {
			return fmt.Errorf("the clone is not complete: %s %s", status["state"], status["error_message"])
		}
		return o.exec(ctx, o.sql("STOP REPLICA"), o.sql("RESET REPLICA ALL"))
	})
	if err != nil {
		return err
	}
	return d.Follow(ctx, m, parent)
}

func (d *Driver) rebuildByCommand(ctx context.Context, m, parent topology.Member) error {
	err := d.inspect(ctx, m, func(o *operation) error {
		if err := o.fence(ctx); err != nil || o.channel() == nil {
			return err
		}
		return o.onChannel(ctx, "STOP REPLICA")
	})
	if err == nil || topology.FailureOf(err) == topology.Refused {
		err = d.run(ctx, m, d.config.RebuildCommand, "GAUSSKIT_DONOR="+parent.Address)
	}
	if err == nil {
		d.withServer(m.Address, func(srv *server) { srv.facts = slowFacts{} })
		err = d.start(ctx, m, time.Time{})
	}
	if err != nil {
		return describe("rebuild", m, err)
	}
	m.ID = "" // a physical copy gets a new UUID
	return d.Follow(ctx, m, parent)
}

func (o *operation) clone(ctx context.Context, donor *operation) error {
	if o.id() == donor.id() {
		return errors.New("a server cannot be cloned from itself")
	}
	for _, s := range []*operation{o, donor} {
		plugin, err := s.row(ctx, "SELECT plugin_status FROM information_schema.plugins WHERE plugin_name = 'clone'")
		if err != nil {
			return err
		}
		if plugin["plugin_status"] != "ACTIVE" {
			return fmt.Errorf("the clone plugin is not loaded on %s; add plugin-load-add = mysql_clone.so", s.address)
		}
	}
	login, err := o.driver.login()
	if err != nil {
		return err
	}
	host, text, err := net.SplitHostPort(donor.address)
	if err != nil {
		return err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return err
	}
	if err := o.exec(ctx, "SET GLOBAL clone_valid_donor_list = "+quote(donor.address), o.sql("STOP REPLICA")); err != nil {
		return err
	}
	if err := o.fence(ctx); err != nil {
		return err
	}
	if err := o.exec(ctx, "SET GLOBAL super_read_only = OFF"); err != nil { // read_only stays on
		return err
	}
	err = o.execSecret(ctx, "CLONE INSTANCE",
		fmt.Sprintf("CLONE INSTANCE FROM %s@%s:%d IDENTIFIED BY %s", quote(login.user), quote(host), port, quote(login.password)))
	// After a successful clone the server exits, sometimes without responding to the statement. The
	// result is recorded in the clone_status table.
	if err == nil || code(err) == codeNoSupervisor || (o.broken && ctx.Err() == nil) {
		o.broken = false // the clone must not be repeated on a new session
		return nil
	}
	return errors.Join(err, o.exec(ctx, "SET GLOBAL super_read_only = ON"))
}
