// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Real is a member whose server is a PostgreSQL, openGauss or simulated gaussdb process. Its
// manager runs in a child process that is started from the current executable.
type Real struct {
	// Server controls the server's processes.
	Server *ServerProcess

	spec   spec
	hooks  Hooks
	table  string
	engine database  // the testbed's own engine, for connections and cleanup
	conn   *pgx.Conn // the watcher's connection

	program string   // executable used to start the manager; empty means the current executable
	manager *manager // nil while no manager is running
	back    func()   // called to report that the manager has restarted
	local   Latest[ha.LocalStatus]
}

func newReal(s spec, table string, hooks Hooks) (*Real, error) {
	engine, _, err := s.open(zap.NewNop())
	if err != nil {
		return nil, err
	}
	m := &Real{Server: NewServerProcess(s.path("")), spec: s, hooks: hooks, table: table, engine: engine}
	m.back = hooks.Absent(s.Name)
	return m, nil
}

// Name is the member's name.
func (m *Real) Name() ha.MemberID { return m.spec.Name }

// RunBy sets the executable that is used for later starts of the manager, for example a build of
// another release. An empty string selects the current executable.
func (m *Real) RunBy(program string) { m.program = program }

// Start starts the manager and sends it the specification.
func (m *Real) Start(context.Context) error {
	p, err := startManager(m.program, m.spec, m.told, m.hooks.Failed)
	if p != nil {
		m.manager = p
		m.back()
	}
	return err
}

// told handles a report from the manager process by forwarding it to the testbed.
func (m *Real) told(r report) {
	if r.Changed != nil {
		m.hooks.StateChanged(*r.Changed)
	}
	if r.Status != nil {
		m.local.Update(func(s *ha.LocalStatus) { *s = *r.Status })
	}
}

// Local returns the status that the manager reports for itself. The LSN and LeaseFor fields are
// omitted because they change continuously.
func (m *Real) Local() *Latest[ha.LocalStatus] { return &m.local }

// Stop shuts the manager and the server down gracefully.
func (m *Real) Stop(ctx context.Context) error {
	p := m.manager
	if p == nil {
		return nil
	}
	m.manager = nil
	err := p.stop(ctx)
	m.back = m.hooks.Absent(m.Name())
	if err != nil {
		return fmt.Errorf("stop %s: %w: %s", m.Name(), err, lastLine(m.spec.path(".log")))
	}
	return nil
}

// KillManager sends SIGKILL to the manager and waits for it to exit.
func (m *Real) KillManager() error {
	p := m.manager
	if p == nil {
		return nil
	}
	m.manager = nil
	m.back = m.hooks.Absent(m.Name())
	return p.kill()
}

// KillServer sends SIGKILL to all processes of the server.
func (m *Real) KillServer() error { return m.Server.Kill() }

// Crash kills the manager and the server. The manager is killed first so that it cannot restart the
// server.
func (m *Real) Crash() error { return errors.Join(m.KillManager(), m.Server.Kill()) }

// FreezeManager suspends the manager (SIGSTOP). The returned function resumes it.
func (m *Real) FreezeManager() (thaw func() error, err error) {
	p := m.manager
	if p == nil {
		return nil, fmt.Errorf("freeze the manager of %s: it does not run", m.Name())
	}
	back := m.hooks.Absent(m.Name())
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		back()
		return nil, err
	}
	return func() error {
		defer back()
		return p.cmd.Process.Signal(syscall.SIGCONT)
	}, nil
}

// Freeze suspends the manager and the server. The returned function resumes the server before the
// manager, because that is the more dangerous order.
func (m *Real) Freeze() (thaw func() error, err error) {
	thawManager, err := m.FreezeManager()
	if err != nil {
		return nil, err
	}
	return func() error { return errors.Join(m.Server.Thaw(), thawManager()) }, m.Server.Freeze()
}

// Destroy terminates all processes of the member, including the children of a killed server.
func (m *Real) Destroy() error {
	err := errors.Join(m.Server.Thaw(), m.KillManager())
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	gentle, cancelGentle := context.WithTimeout(ctx, 5*time.Second)
	defer cancelGentle()
	m.hangUp()
	m.Server.Note()
	if m.engine.Stop(gentle, ha.StopImmediate) != nil {
		err = errors.Join(err, m.engine.Stop(ctx, ha.StopKill))
	}
	m.Server.Note()
	if dog, gerr := m.spec.guard(); gerr == nil { // otherwise an armed guard would wait for its deadline
		err = errors.Join(err, dog.Disarm(ctx), dog.Close())
	}
	return errors.Join(err, m.engine.Close(), m.Server.Clear())
}

// Logs returns the log files of the manager and the server.
func (m *Real) Logs() (manager, server string) { return m.spec.path(".log"), m.engine.LogFile() }

// ConnString returns a superuser connection string that bypasses the proxies.
func (m *Real) ConnString() string { return m.engine.ConnString("postgres") }

// ConnConfig is like ConnString, and includes the password if one is needed.
func (m *Real) ConnConfig() (*pgx.ConnConfig, error) {
	return m.spec.dialect().config(m.ConnString())
}

// Connect opens a superuser session that bypasses the proxies.
func (m *Real) Connect(ctx context.Context) (*pgx.Conn, error) {
	cfg, err := m.ConnConfig()
	if err != nil {
		return nil, err
	}
	return pgx.ConnectConfig(ctx, cfg)
}

// Rows reads all rows that are visible on the member, bypassing the proxies.
func (m *Real) Rows(ctx context.Context) ([]int64, error) {
	conn, err := m.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer hangUp(conn)
	return ReadRows(ctx, conn, m.table)
}

const probeQuery = `SELECT
	NOT pg_is_in_recovery() AND current_setting('transaction_read_only') = 'off',
	pg_postmaster_start_time()::text,
	CASE WHEN pg_is_in_recovery() THEN COALESCE(pg_last_wal_receive_lsn(), '0/0') ELSE pg_current_wal_flush_lsn() END::text`

// Probe queries the server in a persistent session.
func (m *Real) Probe(ctx context.Context) (Probe, error) {
	p, err := m.ask(ctx)
	if err != nil {
		m.hangUp()
	}
	return p, err
}

func (m *Real) ask(ctx context.Context) (p Probe, err error) {
	if m.conn == nil {
		if m.conn, err = m.Connect(ctx); err != nil {
			return p, err
		}
	}
	return m.spec.dialect().probe(ctx, m.conn)
}

func (m *Real) hangUp() {
	if m.conn != nil {
		hangUp(m.conn)
		m.conn = nil
	}
}
