// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// UnknownOutcomeError means that a transaction may or may not have committed, because no primary
// could confirm either outcome within [Options].Wait.
type UnknownOutcomeError struct {
	// Token identifies the transaction for [Cluster.Resolve].
	Token string
	// Cause is the last error. It is hidden from errors.Is, because a caller that saw a timeout might
	// assume that the transaction was rolled back.
	Cause error
}

// Error describes the transaction and the cause.
func (e *UnknownOutcomeError) Error() string {
	return fmt.Sprintf("client: the outcome of transaction %s is unknown: %v", e.Token, e.Cause)
}

// InTx runs fn in a transaction on the primary, and commits it if fn returns nil. After a lost
// connection, a change of primary, a serialization failure or a deadlock it runs fn again, so fn must
// have no effects outside the transaction, and must not end the transaction itself.
//
// If InTx returns nil, the transaction has committed exactly once. After any error other than an
// [*UnknownOutcomeError], it has not committed. With asynchronous replication a later failover can
// still lose a committed transaction.
//
// Once COMMIT has been sent, InTx ignores ctx until the outcome is known, for at most twice
// [Options].Wait.
func (c *Cluster) InTx(ctx context.Context, fn func(pgx.Tx) error) error {
	return c.InTxOptions(ctx, pgx.TxOptions{}, fn)
}

// InTxOptions is like [Cluster.InTx] but also sets an isolation level and an access mode. fn cannot
// use SET TRANSACTION for this, because the transaction has already run a statement, which inserts
// its token.
func (c *Cluster) InTxOptions(ctx context.Context, opts pgx.TxOptions, fn func(pgx.Tx) error) error {
	if opts.AccessMode == pgx.ReadOnly {
		return c.retry(ctx, func() error { return c.attempt(ctx, opts, fn) })
	}
	return c.retry(ctx, func() error {
		token := newToken(time.Now())
		var insertErr error
		err := c.attempt(ctx, opts, func(tx pgx.Tx) error {
			if insertErr = c.tokens.insert(ctx, tx, token, true); insertErr != nil {
				return insertErr
			}
			return fn(tx)
		})
		switch {
		case hasCode(insertErr, codeUndefinedTable):
			return c.createTable(ctx, err)
		case hasCode(insertErr, codeReadOnly): // a former primary has restarted as a standby
			return transient{err}
		case errors.Is(err, errUnconfirmed):
			err = c.settle(ctx, token.String(), err)
		}
		if err == nil {
			c.tokens.discard(token.id)
		}
		return err
	})
}

// createTable creates the token table. If that succeeds, it returns cause as a transient error.
func (c *Cluster) createTable(ctx context.Context, cause error) error {
	err := c.attempt(ctx, pgx.TxOptions{}, func(tx pgx.Tx) error { return c.tokens.create(ctx, tx) })
	if err == nil || hasCode(err, codeUniqueViolation, codeDuplicateTable, codeDuplicateObject) { // another client may have created the table
		return transient{cause}
	}
	return err
}

// settle determines the outcome of an unconfirmed commit. It returns nil if the transaction has
// committed.
func (c *Cluster) settle(ctx context.Context, token string, cause error) error {
	committed, err := c.Resolve(context.WithoutCancel(ctx), token)
	switch {
	case err != nil:
		return &UnknownOutcomeError{Token: token, Cause: err}
	case committed:
		return nil
	}
	return transient{fmt.Errorf("the transaction was rolled back (%v)", cause)}
}

// Resolve reports whether the transaction of an [UnknownOutcomeError] has committed. Any process with
// the same [Options].Table can call it, any number of times, within seven days of the transaction.
func (c *Cluster) Resolve(ctx context.Context, token string) (committed bool, err error) {
	parsed, err := parseToken(token, time.Now())
	if err != nil {
		return false, fmt.Errorf("client: resolve: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	opts := pgx.TxOptions{IsoLevel: pgx.ReadCommitted}
	err = c.retry(ctx, func() error {
		committed = false
		err := c.attempt(ctx, opts, func(tx pgx.Tx) error { return c.tokens.insert(ctx, tx, parsed, false) })
		if hasCode(err, codeUniqueViolation) {
			err = c.attempt(ctx, opts, func(tx pgx.Tx) (err error) {
				committed, err = c.tokens.confirm(ctx, tx, parsed)
				return err
			})
		}
		if errors.Is(err, pgx.ErrNoRows) || hasCode(err, codeReadOnly) { // the primary has changed again
			return transient{err}
		}
		return err
	})
	return committed && err == nil, err
}

// attempt runs fn in one transaction, and marks an error as transient if another attempt may succeed.
func (c *Cluster) attempt(ctx context.Context, opts pgx.TxOptions, fn func(pgx.Tx) error) error {
	conn, err := c.acquire(ctx)
	if err != nil {
		return classifyConnect(err)
	}
	defer conn.Release() // closes a connection that is still in a transaction, as after a panic
	tx, err := conn.BeginTx(ctx, opts)
	if err != nil {
		return classifyConnect(err)
	}
	if err = fn(managedTx{tx}); err == nil {
		err = ctx.Err()
	}
	if err == nil && conn.Conn().PgConn().IsBusy() {
		return errors.New("client: the transaction's function returned without closing its rows")
	}
	finish, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.wait)
	defer cancel()
	// pgx also closes the connection when a statement's own context ends.
	lost := conn.Conn().IsClosed() && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled)
	if err == nil {
		err = commit(finish, tx)
	} else {
		_ = tx.Rollback(ctx) // a failure closes the connection, which also rolls back
	}
	if err != nil && (lost || errors.Is(err, errUnconfirmed) || hasCode(err, codeSerialization, codeDeadlock)) {
		return transient{err}
	}
	return err
}

// managedTx is the transaction that InTx passes to its callback. It rejects Commit, because InTx
// must send the commit itself to track the outcome.
type managedTx struct{ pgx.Tx }

// Commit always fails.
func (managedTx) Commit(context.Context) error {
	return errors.New("client: InTx commits the transaction; return nil instead of calling Commit")
}
