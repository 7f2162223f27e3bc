// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

var (
	_ ha.TransactionEnder = (*Engine)(nil)
	_ ha.TransactionEnder = (*SharedEngine)(nil)
)

// olderTransactions selects the clients' transactions that are older than age. In Oracle mode, an empty
// application name is NULL.
func olderTransactions(age time.Duration) string {
	return fmt.Sprintf(" FROM pg_stat_activity WHERE client_port IS NOT NULL AND coalesce(application_name, '-') NOT LIKE '%s%%'"+
		" AND xact_start < now() - interval '%.3f seconds'", ownPrefix, age.Seconds())
}

// DescribeTransactions implements [ha.TransactionEnder].
func (e *Engine) DescribeTransactions(ctx context.Context, age time.Duration) (string, error) {
	text, err := describeTransactions(ctx, e.client.rows, age)
	return text, e.failed("list open transactions", err)
}

// EndTransactions implements [ha.TransactionEnder]. It spares a commit that waits for standbys, which would
// otherwise become visible before they have it.
func (e *Engine) EndTransactions(ctx context.Context, age time.Duration) error {
	const spared = " AND pid NOT IN (SELECT tid FROM pg_thread_wait_status WHERE wait_status IN ('wait wal sync', 'wait data sync'))"
	_, err := e.client.rows(ctx, "SELECT pg_terminate_session(pid, sessionid)"+olderTransactions(age)+spared)
	return e.failed("end long transactions", err)
}

// DescribeTransactions implements [ha.TransactionEnder].
func (e *SharedEngine) DescribeTransactions(ctx context.Context, age time.Duration) (string, error) {
	return e.db.DescribeTransactions(ctx, age)
}

// EndTransactions implements [ha.TransactionEnder].
func (e *SharedEngine) EndTransactions(ctx context.Context, age time.Duration) error {
	return e.db.EndTransactions(ctx, age)
}

func describeTransactions(ctx context.Context, query func(context.Context, string) ([][]Row, error), age time.Duration) (string, error) {
	const columns = "SELECT pid, usename, datname, application_name, extract(epoch FROM xact_start)::bigint AS began"
	rows, err := query(ctx, columns+olderTransactions(age)+" ORDER BY xact_start, pid")
	if err != nil {
		return "", err
	}
	var all []engine.Transaction
	for _, row := range slices.Concat(rows...) {
		t := engine.Transaction{PID: row.Field("pid"), User: row.Field("usename"), Database: row.Field("datname"), Application: row.Field("application_name")}
		if t.Began, err = strconv.ParseInt(row.Field("began"), 10, 64); err != nil {
			return "", fmt.Errorf("start of the transaction of process %s: %w", t.PID, err)
		}
		all = append(all, t)
	}
	return engine.DescribeTransactions(all), nil
}
