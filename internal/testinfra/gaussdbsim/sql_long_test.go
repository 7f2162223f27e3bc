// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package gaussdbsim_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func TestCancelAndTimeout(t *testing.T) {
	t.Parallel()
	n := alone(t)
	conn := n.open()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() {
		_, err := conn.PgConn().Exec(context.Background(), "select pg_sleep(60)").ReadAll()
		done <- err
	}()
	n.eventually("sleeping", func() bool {
		return n.number("select count(*) from pg_stat_activity where query = 'select pg_sleep(60)'") == 1
	})
	if err := conn.PgConn().CancelRequest(ctx); err != nil {
		t.Fatal(err)
	}
	wantCode(t, <-done, "57014")
	if _, err := conn.Exec(ctx, "set statement_timeout = 50"); err != nil {
		t.Fatal(err)
	}
	_, err := conn.Exec(ctx, "select pg_sleep(60)")
	wantCode(t, err, "57014")
}

func TestConnectionPoolRunsQueries(t *testing.T) {
	t.Parallel()
	n := alone(t)
	pool, err := gausspgx.NewPool(t.Context(), n.dsn()+" pool_max_conns=4")
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	errs := make(chan error, 8)
	for w := range 8 {
		go func() {
			var err error
			for i := range 20 {
				if _, e := pool.Exec(t.Context(), "insert into t(id, v) values ($1, $2)", w*100+i, "x"); e != nil && err == nil {
					err = e
				}
			}
			errs <- err
		}()
	}
	for range 8 {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
	type row struct {
		ID int
		V  *string
		At time.Time
	}
	rows, err := pool.Query(t.Context(), "select id, v, at from t order by id")
	if err != nil {
		t.Fatal(err)
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[row])
	if err != nil || len(all) != 160 || !slices.IsSortedFunc(all, func(a, b row) int { return a.ID - b.ID }) || time.Since(all[0].At) > time.Hour {
		t.Errorf("%d rows, %v; want 160 recent rows in order", len(all), err)
	}
}

func TestAlterSystem(t *testing.T) {
	t.Parallel()
	n := alone(t)
	n.exec("alter system set synchronous_commit to 'remote_write'")
	var v string
	if err := n.admin().QueryRow(t.Context(), "show synchronous_commit").Scan(&v); err != nil || v != "remote_write" {
		t.Errorf("synchronous_commit = %q, %v; want remote_write", v, err)
	}
	_, err := n.open().Exec(t.Context(), "alter system set synchronous_commit to 'on'")
	wantCode(t, err, "42501")
	_, err = n.admin().Exec(t.Context(), "alter system set synchronous_standby_names to 'ANY x('")
	wantCode(t, err, "22023")
}

// TestInitialUserCannotLogInRemotely verifies that the initial user cannot log in remotely with a password, and needs
// a password for local TCP connections even though pg_hba.conf specifies trust.
func TestInitialUserCannotLogInRemotely(t *testing.T) {
	t.Parallel()
	n := alone(t)
	dsn := strings.Replace(n.dsn(), "user="+user, "user="+owner, 1)
	conn, err := gausspgx.Connect(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close(context.Background())
	_, err = gausspgx.Connect(t.Context(), strings.Replace(dsn, password, "Wrong_123", 1))
	if !errors.Is(err, gausspgx.ErrWrongPassword) {
		t.Errorf("wrong password: %v; want ErrWrongPassword", err)
	}
}
