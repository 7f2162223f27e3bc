// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// UnknownOutcomeError means that a transaction may or may not have committed. Usually no primary
// could confirm either outcome within [Options].Wait.
type UnknownOutcomeError struct {
	// Token identifies the transaction for [Cluster.Resolve]. It is empty if the function sent COMMIT
	// itself, or left the transaction in a state in which no token could be written. Only the
	// application's own data can show the outcome then.
	Token string
	// Cause is the last error. It is hidden from errors.Is, because a caller that saw a timeout might
	// assume that the transaction was rolled back.
	Cause error
}

// Error describes the transaction and the cause.
func (e *UnknownOutcomeError) Error() string {
	if e.Token == "" {
		return fmt.Sprintf("client: the outcome of a transaction without a token is unknown: %v", e.Cause)
	}
	return fmt.Sprintf("client: the outcome of transaction %s is unknown: %v", e.Token, e.Cause)
}

// InTx runs fn in a transaction on the primary, and commits it if fn returns nil. The transaction
// behaves as in [pgx.BeginFunc]: nothing runs in it before fn. So fn can lock tables before the snapshot
// is taken, use SET TRANSACTION and savepoints, and change the role or search_path.
//
// After a lost connection (including pg_terminate_backend), a change of primary, a serialization failure
// or a deadlock, InTx runs fn again, but not after a deadline of ctx or a timeout of the server. Therefore:
//
//   - fn must have no effects outside the transaction.
//   - fn must create its own [pgx.CopyFromSource]. A retry that passes the same pointer to CopyFrom fails.
//     An io.Reader or a channel that an earlier attempt has consumed is not detected.
//   - fn must not commit. Tx.Commit fails. After a COMMIT statement, fn is not repeated, and any error is an
//     unknown outcome. A commit through Tx.Conn is detected only if it leaves no transaction open.
//
// If InTx returns nil, the transaction has committed exactly once. After any error other than an
// [*UnknownOutcomeError], it has not committed. With asynchronous replication, or if fn turns
// synchronous_commit off, a later failover can still lose a committed transaction.
//
// Once COMMIT has been sent, InTx ignores ctx until the outcome is known, for at most twice
// [Options].Wait, because an interrupted commit could be visible on the primary but missing on its standbys.
func (c *Cluster) InTx(ctx context.Context, fn func(pgx.Tx) error) error {
	return c.InTxOptions(ctx, pgx.TxOptions{}, fn)
}

// InTxOptions is like [Cluster.InTx] but also sets an isolation level and an access mode.
func (c *Cluster) InTxOptions(ctx context.Context, opts pgx.TxOptions, fn func(pgx.Tx) error) error {
	call := &call{Cluster: c, opts: opts, fn: fn}
	var cause error // why the previous run of fn failed; nil once it has been reported
	return c.retry(ctx, func() error {
		if cause != nil && c.onRetry != nil {
			c.onRetry(ctx, call.runs+1, cause)
		}
		cause = nil
		before := call.runs
		err := call.attempt(ctx)
		failure, again := err.(transient)
		switch {
		case !again || call.runs == before:
		case call.runs == c.maxAttempts:
			return fmt.Errorf("client: the transaction failed in attempt %d of %d: %w", call.runs, c.maxAttempts, failure.error)
		default:
			cause = failure.error
		}
		return err
	})
}

// call is the state that the attempts of one call of InTx share.
type call struct {
	*Cluster
	opts    pgx.TxOptions
	fn      func(pgx.Tx) error
	runs    int // how often fn has been started
	sources copySources
}

// attempt runs the function in one transaction and determines the outcome. It marks an error as
// transient if the transaction has not committed and another attempt may succeed.
func (c *call) attempt(ctx context.Context) error {
	t := &transaction{call: c}
	err := t.run(ctx) // releases the connection, which settle may need
	if doubt, ok := err.(unconfirmed); ok {
		err = t.settle(ctx, doubt)
	} else if err == nil && t.token != nil {
		c.tokens.discard(t.table.owner, t.token.id)
	}
	if err != nil && t.escaped {
		return &UnknownOutcomeError{Cause: fmt.Errorf("the function ended the transaction with its own SQL statement, and then the call failed: %w", err)}
	}
	return err
}

// transaction is one attempt of a call.
type transaction struct {
	*call
	conn    *pgx.Conn
	session *session
	tx      pgx.Tx
	table   *tokenTable // nil if the transaction was started as read-only
	token   *token      // nil unless the token has been sent

	finished   bool  // the function has returned
	closed     bool  // the function has called Tx.Rollback
	rolledBack bool  // the function has rolled the transaction back
	escaped    bool  // the function may have committed something by itself
	empty      bool  // the transaction is known to have written nothing
	refused    error // a misuse that must fail the call, even if the function ignores the error
}

// run begins the transaction, calls the function, and commits or rolls back.
func (t *transaction) run(ctx context.Context) error {
	pooled, err := t.acquire(ctx)
	if err != nil {
		return classifyConnect(err)
	}
	defer pooled.Release() // closes a connection that is still in a transaction, as after a panic
	t.conn, t.session = pooled.Conn(), sessionOf(pooled.Conn())
	if t.opts.AccessMode != pgx.ReadOnly {
		if t.table, err = t.tokens.locate(ctx, t.conn); err != nil {
			return classifyConnect(err)
		}
	}
	if t.tx, err = t.conn.BeginTx(ctx, t.opts); err != nil {
		return classifyConnect(err)
	}
	if err := t.callFunction(ctx); err != nil {
		return t.abort(ctx, err)
	}
	finish, cancel := context.WithTimeout(context.WithoutCancel(ctx), t.wait)
	defer cancel()
	return t.commit(finish)
}

// callFunction calls the function. It returns nil if the transaction should be committed.
func (t *transaction) callFunction(ctx context.Context) error {
	defer func() { t.finished = true }()
	t.session.abandoned.Store(false)
	t.runs++
	err := t.fn(&managedTx{inner: t.tx, of: t})
	wire := t.conn.PgConn()
	if wire.TxStatus() == statusIdle && !t.rolledBack {
		t.escaped = true // through Tx.Conn, which managedTx cannot observe
	}
	switch {
	case err != nil:
		return err
	case t.refused != nil:
		return t.refused
	case t.closed:
		return pgx.ErrTxClosed
	case ctx.Err() != nil:
		return ctx.Err()
	case wire.IsClosed():
		return fmt.Errorf("client: cannot commit: the function ignored an error that closed the connection: %w", pgconn.ErrConnClosed)
	case wire.IsBusy():
		return errors.New("client: the transaction's function returned without closing its rows")
	}
	return nil
}

// lost reports whether the server or the network ended the session, as opposed to a deadline of the
// application or a timeout that the function would exceed again.
func (t *transaction) lost(err error) bool {
	ownDeadline := t.session.abandoned.Load() || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
	return t.conn.IsClosed() && !ownDeadline && !t.session.timedOut.Load()
}

// settle determines the outcome of an unconfirmed commit. It returns nil if the transaction has
// committed.
func (t *transaction) settle(ctx context.Context, doubt unconfirmed) error {
	switch {
	case t.token == nil && t.empty:
		return transientIf(doubt.again, doubt.error)
	case t.token == nil:
		return &UnknownOutcomeError{Cause: doubt.error}
	}
	committed, err := t.resolve(context.WithoutCancel(ctx), t.token, t.table.role)
	if err != nil {
		return &UnknownOutcomeError{Token: t.token.String(), Cause: err}
	}
	// Without a response, the COMMIT may still be on its way, and only the token's row keeps it out.
	if committed || doubt.answered {
		t.tokens.discard(t.table.owner, t.token.id)
	}
	switch {
	case committed:
		return nil
	case doubt.again:
		return transient{fmt.Errorf("the transaction was rolled back (%v)", doubt.error)}
	}
	return doubt.error
}
