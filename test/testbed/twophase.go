// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
)

// TwoPhaseClient is a Client that writes three rows of four with PREPARE TRANSACTION and COMMIT PREPARED. Like a
// transaction manager, it begins each session by rolling back what is left in doubt.
type TwoPhaseClient struct {
	*PostgresClient
	misdated atomic.Int64 // Unix nanoseconds
}

// NewTwoPhaseClient returns a client for whichever server in cfg accepts writes. See [NewLoyalClient] for now.
func NewTwoPhaseClient(cfg *pgx.ConnConfig, table string, now func() time.Duration) *TwoPhaseClient {
	return &TwoPhaseClient{PostgresClient: &PostgresClient{table: table, config: cfg, now: now}}
}

// Misdated returns when the client last wrote to a server whose clock was wrong by over a minute.
func (c *TwoPhaseClient) Misdated() time.Time { return time.Unix(0, c.misdated.Load()) }

// Insert implements [Inserter].
func (c *TwoPhaseClient) Insert(ctx context.Context, n int64) (Ack, error) {
	sent := c.now()
	err := c.insert(ctx, n)
	if err != nil {
		c.Close()
	}
	return Ack{N: n, When: Interval{From: sent, To: c.now()}}, err
}

func (c *TwoPhaseClient) insert(ctx context.Context, n int64) (err error) {
	if c.session == nil {
		if c.session, err = Connect(ctx, c.config, nil); err != nil {
			return err
		}
		if err := RollBackPrepared(ctx, c.session.Conn); err != nil {
			return err
		}
	}
	s := c.session
	var clock time.Time
	if err := s.Ask(ctx, &clock, "SELECT clock_timestamp()"); err != nil {
		return err
	}
	if time.Since(clock).Abs() > time.Minute {
		c.misdated.Store(time.Now().UnixNano())
	}
	insert := fmt.Sprintf("INSERT INTO %s (n) VALUES (%d)", c.table, n)
	statements := []string{fmt.Sprintf("BEGIN; %s; PREPARE TRANSACTION 'row %d'", insert, n), fmt.Sprintf("COMMIT PREPARED 'row %d'", n)}
	if n%4 == 0 {
		statements = []string{insert}
	}
	for _, statement := range statements {
		if _, err := s.Conn.Exec(ctx, statement); err != nil {
			return err
		}
	}
	if s.warned {
		return ErrWarned
	}
	return nil
}

// RollBackPrepared ends all prepared transactions. openGauss makes readers wait for those that it has recovered.
func RollBackPrepared(ctx context.Context, conn *pgx.Conn) error {
	rows, err := conn.Query(ctx, "SELECT quote_literal(gid) FROM pg_prepared_xacts")
	if err != nil {
		return err
	}
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := conn.Exec(ctx, "ROLLBACK PREPARED "+name); err != nil {
			return err
		}
	}
	return nil
}
