// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/client"
)

// script is one run of a scenario's function. It records what the function observes.
type script struct {
	*lab
	ctx    context.Context
	cancel context.CancelFunc
	tx     pgx.Tx
	seen   []string
}

// run executes statements, and records their results, until one fails.
func (s *script) run(statements ...string) error {
	for _, sql := range statements {
		var err error
		var result any
		if strings.HasPrefix(sql, "SELECT") {
			err = s.tx.QueryRow(s.ctx, sql).Scan(&result)
		} else {
			result, err = s.tx.Exec(s.ctx, sql)
		}
		if s.seen = append(s.seen, fmt.Sprint(sql, ": ", result, " ", kind(err))); err != nil {
			return err
		}
	}
	return nil
}

// kind reduces an error to what a caller can branch on.
func kind(err error) string {
	if _, ok := errors.AsType[*client.UnknownOutcomeError](err); ok {
		return "unknown outcome"
	}
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.Code
	}
	for _, known := range []error{nil, pgx.ErrTxCommitRollback, pgx.ErrTxClosed, context.Canceled, context.DeadlineExceeded, io.ErrNoProgress} {
		if errors.Is(err, known) {
			return fmt.Sprint(known)
		}
	}
	return "other error"
}
