// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	registerPace = 25 * time.Millisecond // pause between one client's operations
	registerApps = 2                     // clients that connect to whichever server accepts writes
)

// registerSQL holds the statements that write and read a register. Both statements commit, so a
// read waits for the synchronous standbys just as a write does. This prevents a former primary from
// returning a stale value.
type registerSQL struct{ write, read string }

var registerStatements = [numEngines]registerSQL{ // read-only
	onPostgres: {
		write: `INSERT INTO register (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v RETURNING v`,
		read:  `INSERT INTO register (k, v) VALUES ($1, 0) ON CONFLICT (k) DO UPDATE SET v = register.v RETURNING v`,
	},
	onGauss: {
		write: `INSERT INTO register (k, v) VALUES ($1, $2) ON DUPLICATE KEY UPDATE v = excluded.v RETURNING v`,
		read:  `INSERT INTO register (k, v) VALUES ($1, 0) ON DUPLICATE KEY UPDATE v = register.v RETURNING v`,
	},
}

// registerClient is an accessor for the registers on real servers.
type registerClient struct {
	sql     registerSQL
	config  *pgx.ConnConfig
	ports   map[string]ha.MemberID
	loyal   bool // always uses the same server, even if that server is a standby
	session *testbed.Session
}

func (c *registerClient) write(ctx context.Context, register, value int64) error {
	_, err := c.ask(ctx, c.sql.write, register, value)
	return err
}

func (c *registerClient) read(ctx context.Context, register int64) (value int64, err error) {
	return c.ask(ctx, c.sql.read, register)
}

func (c *registerClient) ask(ctx context.Context, statement string, args ...any) (value int64, err error) {
	if c.session == nil {
		if c.session, err = testbed.Connect(ctx, c.config, c.ports); err != nil {
			return 0, fmt.Errorf("%w: %w", errNotDone, err)
		}
	}
	err = c.session.Ask(ctx, &value, statement, args...)
	var pg *pgconn.PgError
	refused := errors.As(err, &pg) && pg.Code == "25006" // rejected by a standby
	if err != nil && !(refused && c.loyal) {
		c.close()
	}
	if refused {
		err = fmt.Errorf("%w: %w", errNotDone, err)
	}
	return value, err
}

func (c *registerClient) close() {
	if c.session != nil {
		c.session.HangUp()
		c.session = nil
	}
}

// startRegisters starts the register clients. Some connect to whichever server accepts writes. In
// addition, each member has one client that connects only to that member.
func (s *stage) startRegisters(ctx context.Context) error {
	if err := s.makeRegisters(ctx); err != nil {
		return fmt.Errorf("make registers: %w", err)
	}
	var configs []*pgx.ConnConfig
	members := len(s.cluster.Servers())
	for _, m := range s.cluster.Servers() {
		cfg, err := m.ConnConfig()
		if err != nil {
			return err
		}
		configs = append(configs, cfg)
	}
	for range registerApps {
		cfg, err := s.cluster.AppConfig()
		if err != nil {
			return err
		}
		configs = append(configs, cfg)
	}
	for i, cfg := range configs {
		client := &registerClient{sql: registerStatements[s.opts.engine], config: cfg, ports: s.cluster.Ports(), loyal: i < members}
		s.writing.Go(func() { s.registers.use(ctx, i, rngOf(s.opts.seed, i), client, registerPace) })
	}
	return nil
}

// makeRegisters creates the table on the primary.
func (s *stage) makeRegisters(ctx context.Context) error {
	st, err := s.cluster.Admin.AwaitPrimary(ctx)
	if err != nil {
		return err
	}
	m := s.member(st.Primary)
	if m == nil {
		return fmt.Errorf("primary %s is not a member", st.Primary)
	}
	session, err := m.Connect(ctx)
	if err != nil {
		return err
	}
	defer session.Close(context.WithoutCancel(ctx))
	_, err = session.Exec(ctx, `CREATE TABLE register (k bigint PRIMARY KEY, v bigint NOT NULL); GRANT SELECT, INSERT, UPDATE ON register TO app`)
	return err
}
