// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// managedTx is the transaction that InTx passes to its function, or a savepoint within it. It records
// what the function does that would make another attempt unsafe.
type managedTx struct {
	inner  pgx.Tx
	of     *transaction
	nested bool
}

// open returns the underlying transaction, or a closed one once the function has returned. InTx
// commits with a batch, so pgx does not know that the transaction is over.
func (m *managedTx) open() pgx.Tx {
	if !m.of.finished {
		return m.inner
	}
	b := &pgx.Batch{}
	b.BeginTx(pgx.TxOptions{})
	return pgx.FailedBatchResults(b, pgx.ErrTxClosed).Tx()
}

// sending notes whether sql ends the transaction, and returns the transaction to send it on. The text
// is examined in advance because the connection may fail before the response arrives.
func (m *managedTx) sending(sql string) pgx.Tx {
	t := m.of
	if t.finished || t.closed {
		return m.open()
	}
	backslashes := t.conn.PgConn().ParameterStatus("standard_conforming_strings") == "off"
	switch effect := effectOf(sql, backslashes); {
	case effect == mayCommit || t.rolledBack: // after a rollback, each statement commits by itself
		t.escaped = true
	case effect == rollsBack:
		t.rolledBack = true
	}
	return m.inner
}

// Begin implements [pgx.Tx].
func (m *managedTx) Begin(ctx context.Context) (pgx.Tx, error) {
	inner, err := m.open().Begin(ctx)
	if err != nil {
		return nil, err
	}
	return &managedTx{inner: inner, of: m.of, nested: true}, nil
}

// Commit releases a savepoint. It fails for the transaction itself, because InTx must send that
// commit to track the outcome.
func (m *managedTx) Commit(ctx context.Context) error {
	if m.nested || m.of.finished {
		return m.open().Commit(ctx)
	}
	return errors.New("client: InTx commits the transaction; return nil instead of calling Commit")
}

// Rollback implements [pgx.Tx].
func (m *managedTx) Rollback(ctx context.Context) error {
	if t := m.of; !m.nested && !t.finished && !t.closed {
		if t.conn.PgConn().TxStatus() == statusIdle && !t.rolledBack {
			t.escaped = true
		}
		if ctx.Err() != nil && !t.conn.IsClosed() { // pgx closes the connection instead
			t.session.abandoned.Store(true)
		}
		t.rolledBack, t.closed = true, true
	}
	return m.open().Rollback(ctx)
}

// CopyFrom implements [pgx.Tx].
func (m *managedTx) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error) {
	t := m.of
	if t.finished {
		return 0, pgx.ErrTxClosed
	}
	if err := t.sources.check(source, t.runs, table); err != nil {
		t.refused = err
		return 0, err
	}
	watched := &watchedSource{CopyFromSource: source}
	rows, err := m.sending("").CopyFrom(ctx, table, columns, watched)
	if watched.read.Load() {
		t.sources.add(source, t.runs)
	}
	return rows, err
}

// SendBatch implements [pgx.Tx].
func (m *managedTx) SendBatch(ctx context.Context, b *pgx.Batch) pgx.BatchResults {
	for _, query := range b.QueuedQueries {
		m.sending(query.SQL)
	}
	return m.open().SendBatch(ctx, b)
}

// LargeObjects implements [pgx.Tx].
func (m *managedTx) LargeObjects() pgx.LargeObjects { return m.open().LargeObjects() }

// Prepare implements [pgx.Tx].
func (m *managedTx) Prepare(ctx context.Context, name, sql string) (*pgconn.StatementDescription, error) {
	return m.sending(sql).Prepare(ctx, name, sql)
}

// Exec implements [pgx.Tx].
func (m *managedTx) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	return m.sending(sql).Exec(ctx, sql, args...)
}

// Query implements [pgx.Tx].
func (m *managedTx) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return m.sending(sql).Query(ctx, sql, args...)
}

// QueryRow implements [pgx.Tx].
func (m *managedTx) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return m.sending(sql).QueryRow(ctx, sql, args...)
}

// Conn implements [pgx.Tx].
func (m *managedTx) Conn() *pgx.Conn { return m.inner.Conn() }
