// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestClientsCanConnect verifies that the client rules, role and database exist at a cluster's
// first start.
func TestClientsCanConnect(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newMember(t, tempDir(t), "m1")
	m.cfg.Access = []string{"host orders app 127.0.0.1/32 scram-sha-256"}
	m.cfg.Setup = func(ctx context.Context, connString string) error {
		conn, err := pgx.Connect(ctx, connString)
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		for _, s := range []string{"CREATE ROLE app LOGIN PASSWORD 'secret'", "CREATE DATABASE orders OWNER app"} {
			if _, err := conn.Exec(ctx, s); err != nil {
				return err
			}
		}
		return nil
	}
	m.replaceEngine()
	testkit.Must(t, m.engine.Init(ctx))
	if o := m.observe(ctx, t); o.Running || !o.Unserved || !o.Clean {
		t.Errorf("after Init: %+v", o)
	}
	m.start(ctx, t)
	_, port, _ := strings.Cut(m.Upstream().Address, ":")
	conn, err := pgx.Connect(ctx, "host=127.0.0.1 sslmode=disable user=app password=secret dbname=orders port="+port)
	testkit.Must(t, err)
	_, err = conn.Exec(ctx, "CREATE TABLE t (x int)")
	testkit.Must(t, errors.Join(err, conn.Close(ctx)))

	// A rule that is added later applies without a server restart.
	m.cfg.Access = append(m.cfg.Access, "host postgres app 127.0.0.1/32 scram-sha-256")
	testkit.Must(t, m.engine.Close())
	m.replaceEngine()
	m.start(ctx, t)
	eventually(ctx, t, func() bool {
		conn, err := pgx.Connect(ctx, "host=127.0.0.1 sslmode=disable user=app password=secret dbname=postgres port="+port)
		return err == nil && conn.Close(ctx) == nil
	})
}
