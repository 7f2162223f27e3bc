// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
)

// Promote applies the relay log, removes the channel, and sets up semi-synchronous replication with
// the former primary's settings. The server stays read-only. If the server is already a primary,
// Promote only sets up semi-synchronous replication.
func (d *Driver) Promote(ctx context.Context, m topology.Member, p topology.Promotion) error {
	return d.operate(ctx, "promote", m, func(o *operation) error {
		if _, loaded := o.variables[sourceEnabled]; p.Sync.Required > 0 && !loaded {
			return o.set(ctx, sourceEnabled, "ON") // this call fails, so Promote returns before changing anything
		}
		if o.channel() == nil {
			return o.requireAcknowledgements(ctx, p)
		}
		if o.shared {
			return fmt.Errorf("%w: the server has several replication sources", errors.ErrUnsupported)
		}
		if err := o.stopReceiver(ctx); err != nil {
			return err
		}
		if err := o.drain(ctx); err != nil {
			return err
		}
		if err := o.onChannel(ctx, "STOP REPLICA"); err != nil {
			return err
		}
		if err := o.requireAcknowledgements(ctx, p); err != nil {
			return err
		}
		if err := o.persistReadOnly(ctx); err != nil {
			return err
		}
		if err := o.onChannel(ctx, "RESET REPLICA ALL"); err != nil {
			return err
		}
		if err := o.refresh(ctx); err != nil {
			return err
		}
		if o.channel() != nil {
			return errors.New("the server still has a replication source")
		}
		return nil
	})
}

func (o *operation) requireAcknowledgements(ctx context.Context, p topology.Promotion) error {
	if p.Sync.Required == 0 {
		return nil
	}
	for _, name := range semiSyncSettings {
		if value, ok := p.Former.Settings[name]; ok {
			if err := o.set(ctx, name, value); err != nil {
				return err
			}
		}
	}
	if !o.mariaDB { // MariaDB always waits for one replica
		if err := o.set(ctx, ackCount, strconv.Itoa(p.Sync.Required)); err != nil {
			return err
		}
	}
	return o.set(ctx, sourceEnabled, "ON")
}

// readOnly returns the name of the strictest read-only variable that the server supports.
func (r release) readOnly() string { return r.pick("super_read_only", "read_only") }

// persistReadOnly makes the server start read-only. Otherwise it would accept writes after a crash
// without waiting for replicas, possibly while the new primary is also accepting writes.
func (o *operation) persistReadOnly(ctx context.Context) error {
	if !o.mysqlSince(80000) {
		return nil
	}
	return o.exec(ctx, "SET PERSIST super_read_only = ON")
}

// Guard makes a MySQL 8 server start read-only, whatever its option files say. The account needs
// PERSIST_RO_VARIABLES_ADMIN. MariaDB and MySQL 5.7 cannot store a setting through SQL.
func (d *Driver) Guard(ctx context.Context, m topology.Member) error {
	return describe("guard", m, d.inspectAny(ctx, m, func(o *operation) error {
		if !o.mysqlSince(80000) {
			return fmt.Errorf("%w: set read_only in the server's option file", errors.ErrUnsupported)
		}
		if err := o.exec(ctx, "SET PERSIST_ONLY super_read_only = ON"); err != nil {
			return err
		}
		var facts slowFacts
		if err := facts.readStartup(ctx, o.session); err != nil {
			return err
		}
		if !facts.readOnlyAtStart {
			return errors.New("the setting is missing from performance_schema.persisted_variables")
		}
		d.withServer(m.Address, func(srv *server) { srv.facts.writableAtStart, srv.facts.readOnlyAtStart = false, true })
		return nil
	}))
}

// SetReadOnly rejects or allows writes. When it makes the server read-only, it waits for running
// commits, and fails if no replica acknowledges them. On MariaDB, accounts with READ_ONLY ADMIN can
// still write.
func (d *Driver) SetReadOnly(ctx context.Context, m topology.Member, readOnly bool) error {
	verb := "allow writes on"
	if readOnly {
		verb = "reject writes on"
	}
	return describe(verb, m, d.inspectAny(ctx, m, func(o *operation) error {
		switch {
		case readOnly:
			err := o.exec(ctx, "SET GLOBAL "+o.readOnly()+" = ON")
			if code(err) == codeLockWaitTimeout {
				return fmt.Errorf("blocked by a long write or by a commit that is waiting for an acknowledgement: %w", err)
			}
			return err
		case o.channel() != nil:
			return fmt.Errorf("it is a replica of %s", sourceAddress(o.channel()))
		case o.variables.on("offline_mode"):
			return errors.New("offline_mode is on")
		}
		if err := o.exec(ctx, "SET GLOBAL read_only = OFF"); err != nil || m.Events == nil {
			return err
		}
		return o.setScheduler(ctx, "OFF", "ON")
	}))
}

// Fence makes the server read-only, stops its scheduled events and disconnects its clients. A
// client whose commit is waiting
// for an acknowledgement loses its connection, but the transaction stays on the server. Replicas
// stay connected. On MariaDB, accounts with READ_ONLY ADMIN can reconnect and write.
func (d *Driver) Fence(ctx context.Context, m topology.Member) error {
	return describe("fence", m, d.inspectAny(ctx, m, func(o *operation) error { return o.fence(ctx) }))
}

// fence makes the server read-only without reporting unreplicated commits as successful. SET
// read_only blocks while a commit is waiting for a replica, but releasing that commit reports
// success to its client if the client is still connected. So fence first runs SET in a second
// session, whose pending lock blocks new writers. It then disconnects the clients, and finally
// releases the waiting commits.
func (o *operation) fence(ctx context.Context) error {
	if err := checkProcess(ctx, o.session); err != nil {
		return fmt.Errorf("cannot list the clients: %w", err)
	}
	if err := o.setScheduler(ctx, "ON", "OFF"); err != nil {
		return err
	}
	locker, err := o.secondSession(ctx)
	if err != nil {
		return err
	}
	defer locker.close()
	lockCtx, cancel := context.WithCancel(ctx)
	var lockErr error
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		// The lock must stay pending while the waiting commits are released, however long that takes.
		lockErr = locker.exec(lockCtx, "SET SESSION lock_wait_timeout = 600", "SET GLOBAL "+o.readOnly()+" = ON")
	}()
	defer func() {
		cancel()
		<-finished
	}()
	semiSync := o.variables.on(sourceEnabled)
	err = poll(ctx, func() (bool, error) {
		select {
		case <-finished:
			return true, lockErr
		default:
			return false, o.clearWay(ctx, locker.thread)
		}
	})
	if err != nil {
		return err
	}
	if semiSync {
		if err := o.set(ctx, sourceEnabled, "ON"); err != nil {
			return err
		}
	}
	threads, err := o.clients(ctx)
	if err != nil {
		return err
	}
	if err := o.disconnect(ctx, threads, locker.thread); err != nil {
		return err
	}
	if err := o.persistReadOnly(ctx); err != nil {
		return err
	}
	return o.refresh(ctx)
}

// secondSession opens another session for a fence. A full server admits only one administrator, so the
// client that has been idle for longest is then disconnected, as the fence would do anyway.
func (o *operation) secondSession(ctx context.Context) (s *session, err error) {
	err = poll(ctx, func() (bool, error) {
		var refusal error
		if s, refusal = o.driver.connect(ctx, o.address); code(refusal) != codeTooManyConnections {
			return true, refusal
		}
		idle, err := o.query(ctx, "SELECT id, state FROM information_schema.processlist WHERE command = 'Sleep' ORDER BY time DESC LIMIT 1")
		if err != nil || len(idle) == 0 {
			return false, errors.Join(refusal, err)
		}
		return false, o.disconnect(ctx, idle, "")
	})
	return s, err
}

// clearWay unblocks the session that is setting read_only. Once that session is waiting for its
// lock, clearWay disconnects the clients and releases their waiting commits.
func (o *operation) clearWay(ctx context.Context, locker string) error {
	threads, err := o.clients(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(threads, func(t row) bool { return t["id"] == locker && waitsForLock(t) }) {
		return nil
	}
	// Read the process list again. It is not an atomic snapshot, so the first read may have missed a
	// writer that started just before the lock was requested.
	if threads, err = o.clients(ctx); err != nil {
		return err
	}
	if err := o.disconnect(ctx, threads, locker); err != nil {
		return err
	}
	// The applier of a co-primary waits for acknowledgements too. It has no client that could see success.
	waiting, err := o.query(ctx, "SELECT state FROM information_schema.processlist WHERE user = 'system user'")
	if !o.mariaDB { // on MariaDB, KILL ends a client's wait
		waiting = append(waiting, threads...)
	}
	if err != nil || !slices.ContainsFunc(waiting, waitsForAck) {
		return err
	}
	return o.set(ctx, sourceEnabled, "OFF")
}

func waitsForAck(thread row) bool { return strings.HasPrefix(thread["state"], waitingForAck) }

// clients lists the other sessions, except for replicas and the server's own threads.
func (o *operation) clients(ctx context.Context) ([]row, error) {
	return o.query(ctx, "SELECT id, state FROM information_schema.processlist WHERE id <> CONNECTION_ID() "+
		"AND user NOT IN ('system user', 'event_scheduler') AND command <> 'Daemon' AND command NOT LIKE 'Binlog Dump%'")
}

// disconnect kills sessions. In a group commit, one session waits for the acknowledgement on behalf
// of all. On MariaDB, killing that session releases the other commits, so it is killed last.
func (o *operation) disconnect(ctx context.Context, threads []row, except string) error {
	for _, waiting := range []bool{false, true} {
		for _, t := range threads {
			if t["id"] == except || waitsForAck(t) != waiting {
				continue
			}
			if err := o.exec(ctx, fmt.Sprint("KILL CONNECTION ", t.number("id"))); err != nil && code(err) != codeNoSuchThread {
				return err
			}
		}
	}
	return nil
}
