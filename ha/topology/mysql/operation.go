// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Supports reports whether an operation is available for m. Rebuild needs MySQL 8.0.17 or later
// or Config.RebuildCommand, and Start needs Config.StartCommand.
func (d *Driver) Supports(op topology.Operation, m topology.Member) bool {
	if m.Group != nil {
		return false
	}
	hasGTIDs := m.Kind == topology.MariaDB || m.Binlog == nil || m.Binlog.GTIDMode == "ON"
	// Both a promotion and a new copy would affect the replica's other sources.
	if several := m.Role != topology.Primary && len(m.Sources) > 1; several && (op == topology.OpPromote || op == topology.OpRebuild) {
		return false
	}
	switch op {
	case topology.OpGuard:
		return m.Binlog != nil && m.Binlog.CanPersist
	case topology.OpFence, topology.OpSetReadOnly, topology.OpStop:
		return true
	case topology.OpDetach, topology.OpWaitApplied, topology.OpPromote, topology.OpFollow, topology.OpRejoin:
		return hasGTIDs
	case topology.OpRebuild:
		clones := m.Kind == topology.MySQL && parseRelease(m.Version).mysqlSince(80017)
		return hasGTIDs && (clones || d.canRun(d.config.RebuildCommand))
	case topology.OpStart:
		return d.canRun(d.config.StartCommand)
	}
	return false
}

func (d *Driver) canRun(command []string) bool {
	return d.config.Hosts.Executor != nil && len(command) > 0
}

// operation holds a session and the server state that was last read through it. Operations base
// their decisions on that state, never on the snapshot, so that they can be repeated safely.
type operation struct {
	*session
	state
	driver *Driver
}

// state embeds the reading type one level deeper. Both session and reading have a release field,
// and the extra level makes operation.release resolve to the session's field.
type state struct {
	*reading
	received, applied, purged topology.Position
}

// operate checks that the server uses GTIDs, and then calls f. The verb argument names the
// operation in error messages.
func (d *Driver) operate(ctx context.Context, verb string, m topology.Member, f func(*operation) error) error {
	return describe(verb, m, d.inspect(ctx, m, f))
}

func describe(verb string, m topology.Member, err error) error {
	if err != nil {
		return &operationError{verb, m.Address, err}
	}
	return nil
}

type operationError struct {
	verb, address string
	err           error
}

func (e *operationError) Error() string {
	return fmt.Sprintf("cannot %s %s: %v", e.verb, e.address, e.err)
}
func (e *operationError) Unwrap() error { return e.err }

// Operation shows a caller that the message needs no further context.
func (e *operationError) Operation() string { return e.verb }

func (d *Driver) inspect(ctx context.Context, m topology.Member, f func(*operation) error) error {
	return d.inspectAny(ctx, m, func(o *operation) error {
		if o.applied.IsZero() {
			return fmt.Errorf("%w: gtid_mode is %s on %s", errors.ErrUnsupported, o.variables["gtid_mode"], m.Address)
		}
		return f(o)
	})
}

// inspectAny reads a server's state and calls f. It returns an error instead if the driver is not
// allowed to change that server.
func (d *Driver) inspectAny(ctx context.Context, m topology.Member, f func(*operation) error) error {
	return d.use(ctx, m.Address, func(s *session) error {
		r, err := readReplication(ctx, s)
		if err != nil {
			return err
		}
		switch {
		case r.channelsDenied:
			return fmt.Errorf("a privilege is missing on %s: run GRANT %s TO %s", m.Address, r.missing[0], s.account)
		case r.variables["group_replication_group_name"] != "" || m.Group != nil:
			return fmt.Errorf("%w: %s belongs to a group that elects its own primary", errors.ErrUnsupported, m.Address)
		case m.ID != "" && m.ID != r.id():
			return fmt.Errorf("a different server is now running at %s: found %s instead of %s", m.Address, r.id(), m.ID)
		}
		if err := r.focus(m); err != nil {
			return err
		}
		if r.mariaDB {
			d.withServer(m.Address, func(srv *server) {
				if srv.facts.started.Equal(s.started) {
					r.facts = srv.facts
				}
			})
		}
		o := &operation{session: s, state: state{reading: r}, driver: d}
		if o.received, o.applied, o.purged, err = r.positions(); err != nil {
			return err
		}
		return f(o)
	})
}

// refresh reads the channel and the positions again.
func (o *operation) refresh(ctx context.Context) (err error) {
	if err := o.readPositions(ctx, o.session); err != nil {
		return err
	}
	o.received, o.applied, o.purged, err = o.positions()
	return err
}

// await refreshes the state until done returns true or an error.
func (o *operation) await(ctx context.Context, done func() (bool, error)) error {
	return poll(ctx, func() (bool, error) {
		if err := o.refresh(ctx); err != nil {
			return false, err
		}
		return done()
	})
}

// poll calls done until it returns true or an error. The interval grows, so that a short wait ends
// promptly and a long wait puts little load on the server.
func poll(ctx context.Context, done func() (bool, error)) error {
	start := time.Now()
	pace := func() time.Duration { return min(2*time.Millisecond+time.Since(start)/20, 200*time.Millisecond) }
	for range wait.Attempts(ctx, pace) {
		if ok, err := done(); ok || err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// onChannel formats a replication statement with [release.sql] and runs it on the server's channel.
func (o *operation) onChannel(ctx context.Context, format string, args ...any) error {
	return o.exec(ctx, o.forChannel(o.sql(format, args...)))
}

func (o *operation) forChannel(statement string) string { return o.naming(o.channel(), statement) }

// naming adds the name of channel c to a replication statement.
func (o *operation) naming(c row, statement string) string {
	switch {
	case c["channel_name"] != "", o.shared && !o.mariaDB: // without a name, MySQL would change all channels
		statement += " FOR CHANNEL " + quote(c["channel_name"])
	case c["connection_name"] != "": // MariaDB expects the connection name after the second keyword
		words := strings.SplitN(statement+" ", " ", 3)
		statement = words[0] + " " + words[1] + " " + quote(c["connection_name"]) + " " + words[2]
	}
	return statement
}

// set changes a semi-sync variable, given by its canonical name.
func (o *operation) set(ctx context.Context, name, value string) error {
	current, exists := o.variables[name]
	switch {
	case current == value, !exists && value == "OFF":
		return nil
	case !exists:
		return fmt.Errorf("%s does not exist; load the semi-sync plugins for both roles on every member", name)
	}
	literal := value
	if strings.Trim(value, "0123456789") != "" {
		literal = quote(value)
	}
	if err := o.exec(ctx, "SET GLOBAL "+o.variables[spelling+name]+" = "+literal); err != nil {
		return err
	}
	o.variables[name] = value
	return nil
}
