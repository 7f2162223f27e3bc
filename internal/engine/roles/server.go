// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package roles keeps the roles and databases of a PostgreSQL or openGauss primary as a configuration
// lists them.
package roles

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/engine/commitmode"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// Server is the local database server.
type Server struct {
	// Connect opens a session as an administrator.
	Connect func(ctx context.Context, database string) (*pgx.Conn, error)
	Gauss   bool
}

// session runs statements with the simple query protocol.
type session struct {
	*pgx.Conn
	gauss    bool
	prepared bool
}

// with calls f with a session in a database, or in the maintenance database if the name is empty.
func (s Server) with(ctx context.Context, database string, f func(*session) error) error {
	names := []string{database}
	if database == "" {
		names = []string{"postgres", "template1"} // the first may have been dropped
	}
	var conn *pgx.Conn
	var err error
	for _, name := range names {
		conn, err = s.Connect(ctx, name)
		if answer, ok := errors.AsType[*pgconn.PgError](err); !ok || answer.Code != "3D000" {
			break
		}
	}
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return f(&session{Conn: conn, gauss: s.Gauss})
}

// rows returns the result of a query as text. NULL is empty.
func (s *session) rows(ctx context.Context, query string) (rows [][]string, err error) {
	results, err := s.PgConn().Exec(ctx, query).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", query, err)
	}
	for _, result := range results {
		for _, row := range result.Rows {
			values := make([]string, len(row))
			for i, v := range row {
				values[i] = string(v)
			}
			rows = append(rows, values)
		}
	}
	return rows, nil
}

// statement is a change. Its text has no password, and so can be logged.
type statement struct {
	text string
	// password is appended to the text, if it is set. So is the old one, which openGauss requires when
	// a user changes its own.
	password, old string
}

// String returns the text.
func (st statement) String() string { return st.text }

// prepare keeps statements out of the server's log.
const prepare = "SET standard_conforming_strings = on; SET default_transaction_read_only = off; " +
	"SET log_statement = 'none'; SET log_min_error_statement = 'panic'; SET log_min_duration_statement = -1"

func (s *session) execute(ctx context.Context, st statement) error {
	if !s.prepared {
		if _, err := s.rows(ctx, prepare); err != nil {
			return err
		}
		// The standbys may need the change in order to connect.
		if err := commitmode.Lower(ctx, s.PgConn(), commitmode.Local); err != nil {
			return err
		}
		s.prepared = true
	}
	text, secret := st.text, st.password
	if secret != "" && !s.gauss { // openGauss accepts no verifier in ALTER ROLE, but masks passwords in its logs
		var err error
		if secret, err = postgres.PasswordVerifier(postgres.Secret(secret)); err != nil {
			return fmt.Errorf("%s: %w", st.text, err)
		}
	}
	if secret != "" {
		text += " PASSWORD " + quote.Literal(secret)
	}
	if st.old != "" {
		text += " REPLACE " + quote.Literal(st.old)
	}
	_, err := s.PgConn().Exec(ctx, text).ReadAll()
	if err == nil {
		return nil
	}
	cause := err.Error()
	for _, hidden := range []string{secret, st.old} {
		if hidden != "" {
			cause = strings.NewReplacer(quote.Literal(hidden), "***", hidden, "***").Replace(cause)
		}
	}
	return fmt.Errorf("%s: %s", st.text, cause)
}

func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

// Verifier returns what the server stores of a role's password. It is empty if the role has none.
func (s Server) Verifier(ctx context.Context, role string) (verifier string, err error) {
	err = s.with(ctx, "", func(in *session) error {
		rows, err := in.rows(ctx, "SELECT rolpassword FROM pg_catalog.pg_authid WHERE rolname = "+quote.Literal(role))
		if len(rows) > 0 {
			verifier = rows[0][0]
		} else if err == nil {
			err = fmt.Errorf("role %s does not exist", role)
		}
		return err
	})
	return verifier, err
}

// SetPassword changes a role's password. The old one may be empty if it is unknown.
func (s Server) SetPassword(ctx context.Context, role, password, old string) error {
	return s.with(ctx, "", func(in *session) error {
		st := statement{text: "ALTER ROLE " + quoted(role), password: password}
		if s.Gauss && in.Config().User == role {
			st.old = old
		}
		return in.execute(ctx, st)
	})
}
