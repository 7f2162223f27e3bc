// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// owner names a token table, and the role that writes to it.
type owner struct {
	name string // quoted, with the schema
	role string // the value of the parameter "role"
}

// assume switches to the owner's role for the rest of the transaction.
func (o owner) assume(ctx context.Context, conn *pgx.Conn) error {
	if o.role == "" {
		return nil
	}
	_, err := conn.Exec(ctx, "SELECT set_config('role', $1::text, true) WHERE current_setting('role') <> $1::text", o.role)
	return err
}

// tokenTable is the token table as one session found it before its first transaction. A function
// that changes search_path or the role therefore cannot redirect its token.
type tokenTable struct {
	owner
	oid      int64
	user     string // the session user
	writable string // an SQL condition: the current role may insert. It is NULL if the table is gone
	insert   string // the statement that inserts the token $1; $2 is the table's name
}

// locate returns the token table of a connection that is not in a transaction. It creates the table
// if necessary.
func (t *tokens) locate(ctx context.Context, conn *pgx.Conn) (*tokenTable, error) {
	s := sessionOf(conn)
	if s.table != nil {
		return s.table, nil
	}
	table, err := t.lookUp(ctx, conn)
	// The name of a table resolves as soon as another client has created it, even if the snapshot of
	// the lookup is too old to contain its row.
	if sqlstate.Is(err, codeUndefinedTable) || errors.Is(err, pgx.ErrNoRows) {
		if err := t.create(ctx, conn); err != nil {
			return nil, err
		}
		table, err = t.lookUp(ctx, conn)
	}
	if err == nil && s.prepares { // later, the function's role may be unable to prepare it
		_, err = conn.Prepare(ctx, table.insert, table.insert)
	}
	if err != nil {
		return nil, fmt.Errorf("client: cannot use the table %s for transaction tokens: %w", t.table.Sanitize(), err)
	}
	s.table = table
	return table, nil
}

func (t *tokens) lookUp(ctx context.Context, conn *pgx.Conn) (*tokenTable, error) {
	const query = `SELECT n.nspname::text, c.relname::text, n.oid::bigint, c.oid::bigint, current_setting('role'), session_user::text,
			current_user::text, has_any_column_privilege(c.oid, 'INSERT')
		FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = $1::text::regclass`
	var table tokenTable
	var schema, name, role string
	var schemaOID int64
	var permitted bool
	err := conn.QueryRow(ctx, query, t.table.Sanitize()).Scan(&schema, &name, &schemaOID, &table.oid, &table.role, &table.user, &role, &permitted)
	if err != nil {
		return nil, err
	}
	table.name = pgx.Identifier{schema, name}.Sanitize()
	table.writable = fmt.Sprintf("CASE WHEN has_any_column_privilege(%d::oid, 'INSERT') IS NOT NULL THEN has_any_column_privilege(%[1]d::oid, 'INSERT') AND has_schema_privilege(%d::oid, 'USAGE') END", table.oid, schemaOID)
	// The token's text contains the OID, so the statement violates NOT NULL rather than write to
	// another table that has taken the name.
	table.insert = fmt.Sprintf("INSERT INTO %s (token, applied) VALUES ($1, CASE WHEN $2::text::regclass::oid = %d::oid THEN true END)", table.name, table.oid)
	if permitted {
		return &table, nil
	}
	// Callers can inspect the server's own error.
	err = execReadWrite(ctx, conn, "INSERT INTO "+table.name+" (token, applied) SELECT 'none', true WHERE false")
	if sqlstate.Is(err, codeNoPrivilege) {
		return nil, fmt.Errorf("%w; as the table's owner, run GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %s, or give this role its own Options.Table",
			err, table.name, pgx.Identifier{role}.Sanitize())
	}
	return &table, err
}

func (t *tokens) create(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, t.wait)
	defer cancel()
	statement := "CREATE TABLE IF NOT EXISTS " + t.table.Sanitize() +
		" (token varchar(64) PRIMARY KEY, applied boolean NOT NULL, created timestamptz NOT NULL DEFAULT now())"
	err := execReadWrite(ctx, conn, statement)
	if err != nil && !sqlstate.Is(err, codeUniqueViolation, codeDuplicateTable, codeDuplicateObject) { // another client may have created the table
		return fmt.Errorf("client: cannot create the table for transaction tokens (%s): %w", statement, err)
	}
	return nil
}

// execReadWrite runs a statement in its own transaction, even if transactions are read-only by default.
func execReadWrite(ctx context.Context, conn *pgx.Conn, statement string) error {
	tx, err := conn.BeginTx(ctx, pgx.TxOptions{AccessMode: pgx.ReadWrite})
	if err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, statement); err != nil {
		_ = tx.Rollback(ctx) // a failure closes the connection, which also rolls back
		return err
	}
	return tx.Commit(ctx)
}

// nameOf returns the qualified name of the token table with the given OID. In any other table, a
// missing row would prove nothing.
func (t *tokens) nameOf(ctx context.Context, tx pgx.Tx, oid int64) (string, error) {
	const query = `SELECT n.nspname::text, c.relname::text FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
		WHERE c.oid::bigint = $1 AND c.relname = $2::text::name`
	var schema, name string
	err := tx.QueryRow(ctx, query, oid, t.table[len(t.table)-1]).Scan(&schema, &name)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", fmt.Errorf("client: the transaction used the table with OID %d, but this database has no table %s with that OID", oid, t.table.Sanitize())
	}
	return pgx.Identifier{schema, name}.Sanitize(), err
}
