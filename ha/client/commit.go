// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Transaction states in the server's ReadyForQuery message.
const (
	statusIdle   = 'I'
	statusFailed = 'E'
)

// enableWarnings is an SQL expression that enables warnings for the rest of the transaction. The
// server reports a canceled wait for the standbys only as a warning.
const enableWarnings = `CASE WHEN current_setting('client_min_messages') = 'error' THEN set_config('client_min_messages', 'warning', true) END`

// SQL conditions on the current transaction.
const (
	isReadOnly = `current_setting('transaction_read_only') = 'on'`
	hasWritten = `txid_current_if_assigned() IS NOT NULL` // openGauss lacks this function
)

// errCommitWarning is the cause of a commit that may not have reached the standbys.
var errCommitWarning = errors.New("the server sent a warning during the commit")

// unconfirmed is the error of a commit that may or may not have taken effect.
type unconfirmed struct {
	error
	answered bool // the server has responded to COMMIT
	again    bool // if the commit has not taken effect, another attempt may succeed
}

// commit writes the token and commits. The error is an unconfirmed unless the transaction has
// certainly not committed.
func (t *transaction) commit(ctx context.Context) error {
	switch status := t.conn.PgConn().TxStatus(); {
	case status == statusFailed: // the function has ignored an error
		_ = t.tx.Rollback(ctx) // a failure closes the connection, which also rolls back
		return pgx.ErrTxCommitRollback
	case status == statusIdle && !t.escaped: // the function has rolled back with an SQL statement
		return nil
	case status == statusIdle:
		// Committing a token confirms that the standbys also have the function's own commits.
		if _, err := t.conn.Exec(ctx, "begin"); err != nil {
			return err
		}
	}
	if t.opts.CommitQuery == "" && !t.session.inspects {
		err := t.commitGuarded(ctx)
		if err != errGuard {
			return err
		}
		t.session.inspects = true // each failed guard leaves an error in the server's log
		if _, err := t.conn.Exec(ctx, "rollback to savepoint gausskit_guard; release savepoint gausskit_guard"); err != nil {
			return t.abort(ctx, err)
		}
	}
	return t.commitInspected(ctx)
}

// errGuard means that the function has left the transaction in a state that commitGuarded does not
// handle. The transaction can continue after a rollback to the savepoint.
var errGuard = errors.New("client: the transaction needs to be inspected")

// commitGuarded commits in one round trip. A failed INSERT of the token would abort the function's
// work, so a guard first checks that it can succeed. Only the guard runs within the savepoint,
// because a write there would use up a second transaction ID.
func (t *transaction) commitGuarded(ctx context.Context) error {
	condition := isReadOnly + " AND NOT " + hasWritten
	if t.table != nil {
		condition = "NOT " + isReadOnly + " AND " + t.table.writable
	}
	b := &pgx.Batch{}
	b.Queue("savepoint gausskit_guard")
	b.Queue("SELECT (CASE WHEN " + condition + " THEN '0' ELSE 'gausskit: this commit takes another round trip; no action is needed' END)::int, " + enableWarnings)
	b.Queue("release savepoint gausskit_guard")
	t.empty = t.table == nil
	if !t.empty {
		t.queueToken(b)
	}
	err := t.send(ctx, b)
	if t.stillOpen() && sqlstate.Is(err, codeInvalidText) {
		t.token, t.empty = nil, false
		return errGuard
	}
	return t.conclude(ctx, err)
}

// commitInspected reads the state in which the function has left the transaction, and then commits,
// with a token if one can be written.
func (t *transaction) commitInspected(ctx context.Context) error {
	written, writable := hasWritten, "NULL::boolean"
	if !t.session.postgres {
		written = fmt.Sprint(t.opts.AccessMode != pgx.ReadOnly)
	}
	if t.table != nil {
		writable = t.table.writable
	}
	var readOnly, wrote bool
	var mayWrite *bool // nil without a table
	var role, user string
	err := t.conn.QueryRow(ctx, "SELECT "+isReadOnly+", "+written+", "+writable+", current_setting('role'), session_user::text, "+enableWarnings).
		Scan(&readOnly, &wrote, &mayWrite, &role, &user, nil)
	if err != nil {
		return t.abort(ctx, err)
	}
	b := &pgx.Batch{}
	switch {
	case readOnly:
		t.empty = !wrote
	case mayWrite != nil && *mayWrite:
		t.queueToken(b)
	case mayWrite != nil && t.mayRestoreRole(role, user):
		if err := t.table.assume(ctx, t.conn); err != nil {
			return t.abort(ctx, err)
		}
		t.queueToken(b)
		b.Queue("SELECT set_config('role', $1, true)", role) // deferred triggers run as the function's role
	default:
		t.session.table = nil // the next transaction creates the table, or reports the missing privilege
	}
	return t.conclude(ctx, t.send(ctx, b))
}

// mayRestoreRole reports whether the function has changed the role in a way that can be undone while
// the token is written. On openGauss, SET ROLE needs the role's password.
func (t *transaction) mayRestoreRole(role, user string) bool {
	return t.session.postgres && role != t.table.role && user == t.table.user
}

func (t *transaction) queueToken(b *pgx.Batch) {
	t.token = newToken(time.Now(), t.table.oid)
	b.Queue(t.table.insert, t.token.id, t.table.name)
}

// send sends a batch followed by COMMIT. After an error, the server skips the rest of the batch.
func (t *transaction) send(ctx context.Context, b *pgx.Batch) error {
	return t.session.duringCommit(t.conn, func() error {
		if t.opts.CommitQuery == "" {
			b.Queue("commit")
			return t.conn.SendBatch(ctx, b).Close()
		}
		if err := t.conn.SendBatch(ctx, b).Close(); err != nil {
			return err
		}
		return t.tx.Commit(ctx) // the query may consist of several statements, which a batch does not allow
	})
}

// responded reports whether the server's response to the last request has been read completely.
func (t *transaction) responded() bool {
	return !t.conn.IsClosed() && !t.conn.PgConn().IsBusy()
}

// stillOpen reports whether the transaction block is known to be open, so that COMMIT has not run.
func (t *transaction) stillOpen() bool {
	return t.responded() && t.conn.PgConn().TxStatus() != statusIdle
}

// conclude interprets the result of send.
func (t *transaction) conclude(ctx context.Context, err error) error {
	switch {
	case err == nil && t.session.warned.Load() && !t.empty:
		return unconfirmed{error: errCommitWarning, answered: true, again: true}
	case err == nil:
		return nil
	case !t.responded():
		return unconfirmed{error: err, again: !t.session.timedOut.Load()}
	case t.stillOpen():
		t.session.table = nil // it may have been replaced
		if sqlstate.Is(err, codeUndefinedTable, codeNotNull) {
			_ = t.tx.Rollback(ctx) // a failure closes the connection, which also rolls back
			return transient{fmt.Errorf("client: the table for transaction tokens has been replaced: %w", err)}
		}
		return t.abort(ctx, err)
	}
	again := sqlstate.Is(err, codeSerialization, codeDeadlock)
	if t.opts.CommitQuery == "" && provesRollback(err) {
		return transientIf(again, err)
	}
	return unconfirmed{error: err, answered: true, again: again}
}

// abort rolls back after an error that occurred before COMMIT.
func (t *transaction) abort(ctx context.Context, err error) error {
	again := t.refused == nil && (t.lost(err) || sqlstate.Is(err, codeSerialization, codeDeadlock))
	_ = t.tx.Rollback(ctx) // a failure closes the connection, which also rolls back
	return transientIf(again, err)
}

// provesRollback reports whether an error in response to COMMIT can only be raised before the commit
// record is written: by a constraint, a trigger or a conflict with another transaction. Other errors
// can follow a completed commit. For example, the server processes a pending cancel request when it
// logs the statement's duration (errfinish in PostgreSQL's elog.c).
func provesRollback(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || len(server.Code) < 2 {
		return false
	}
	class := server.Code[:2]
	return class == classConstraint || class == classProcedure || sqlstate.Is(err, codeReadOnly, codeSerialization, codeDeadlock)
}
