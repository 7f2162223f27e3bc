// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Resolve reports whether the transaction of an [UnknownOutcomeError] has committed. Any process with
// the same [Options].Table can call it, any number of times, within seven days of the transaction.
func (c *Cluster) Resolve(ctx context.Context, token string) (committed bool, err error) {
	parsed, err := parseToken(token, time.Now())
	if err != nil {
		return false, fmt.Errorf("client: resolve: %w", err)
	}
	return c.resolve(ctx, parsed, "")
}

// resolve is Resolve for a parsed token. It acts as the given role, if that is not empty.
func (c *Cluster) resolve(ctx context.Context, of *token, role string) (committed bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	// The INSERT waits for a transaction that has written the token, and keeps out one that has not
	// yet. The UPDATE makes the commit wait until the standbys have the existing row.
	const (
		exclude = "INSERT INTO %s (token, applied) VALUES ($1, false) RETURNING applied"
		confirm = "UPDATE %s SET created = now() WHERE token = $1 RETURNING applied"
	)
	err = c.retry(ctx, func() (err error) {
		if committed, err = c.writeOutcome(ctx, of, role, exclude); sqlstate.Is(err, codeUniqueViolation) {
			committed, err = c.writeOutcome(ctx, of, role, confirm)
		}
		return err
	})
	return committed && err == nil, err
}

// writeOutcome runs a statement on a token's row, commits synchronously, and returns the outcome
// that the row records.
func (c *Cluster) writeOutcome(ctx context.Context, of *token, role, statement string) (applied bool, err error) {
	pooled, err := c.acquire(ctx)
	if err != nil {
		return false, classifyConnect(err)
	}
	defer pooled.Release()
	conn, s := pooled.Conn(), sessionOf(pooled.Conn())
	if role == "" && s.table != nil {
		role = s.table.role
	}
	tx, err := conn.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.ReadCommitted, AccessMode: pgx.ReadWrite})
	if err == nil {
		defer func() { _ = tx.Rollback(ctx) }() // a failure closes the connection, which also rolls back
		applied, err = c.writeRow(ctx, tx, of, role, statement)
	}
	if err != nil {
		interrupted := sqlstate.Is(err, codeCanceled, codeLockTimeout, codeSerialization, codeDeadlock)
		return false, transientIf(interrupted || conn.IsClosed() || errors.Is(err, pgx.ErrNoRows), err)
	}
	if err := s.duringCommit(conn, func() error { return tx.Commit(ctx) }); err != nil {
		return false, transient{err}
	}
	if s.warned.Load() {
		return false, transient{errCommitWarning}
	}
	return applied, nil
}

// writeRow runs the statement of writeOutcome. It first overrides the settings that earlier users of
// the connection may have left behind.
func (c *Cluster) writeRow(ctx context.Context, tx pgx.Tx, of *token, role, statement string) (applied bool, err error) {
	const synchronous = `CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END`
	if _, err := tx.Exec(ctx, "SELECT "+enableWarnings+", "+synchronous); err != nil {
		return false, err
	}
	if err := (owner{role: role}).assume(ctx, tx.Conn()); err != nil {
		return false, err
	}
	table, err := c.tokens.nameOf(ctx, tx, of.table)
	if err != nil {
		return false, err
	}
	if err := tx.QueryRow(ctx, fmt.Sprintf(statement, table), of.id).Scan(&applied); err != nil {
		return false, fmt.Errorf("client: cannot write a token to %s: %w", table, err)
	}
	return applied, nil
}
