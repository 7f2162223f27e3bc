// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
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

// byInitdb creates a database as an administrator would, and runs a statement in it.
func (m *member) byInitdb(ctx context.Context, t testing.TB, sql string) {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	testkit.Must(t, os.Mkdir(m.cfg.DataDir, 0o700))
	if os.Getuid() == 0 {
		testkit.Must(t, exec.Command("sh", "-c", `chown postgres "$0" || chown nobody "$0"`, m.cfg.DataDir).Run())
	}
	run := func(input, program string, args ...string) {
		args = append([]string{filepath.Join(bin.Dir, program)}, args...)
		if os.Getuid() == 0 {
			args = append([]string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"}, args...)
		}
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdin = strings.NewReader(input)
		if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "ERROR:") {
			t.Fatalf("%s failed: %v: %s", program, err, out)
		}
	}
	run("", "initdb", "-D", m.cfg.DataDir, "-U", "postgres", "-A", "trust", "-k", "--wal-segsize=1")
	run(sql+"\n", "postgres", "--single", "-D", m.cfg.DataDir, "postgres")
}

// TestAdoptedDatabaseAdmitsMembers covers an adopted database in which the replication role is
// missing or lacks privileges.
func TestAdoptedDatabaseAdmitsMembers(t *testing.T) {
	needPostgres(t)
	for name, before := range map[string]string{"no role": "SELECT 1", "without rights": "CREATE ROLE gausskit PASSWORD 'p:a\\ss''wo rd'",
		"password as releases before 14 store it": "SET password_encryption = md5; CREATE ROLE gausskit PASSWORD 'p:a\\ss''wo rd'"} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			base := tempDir(t)
			primary, standby := newMember(t, base, "m1"), newMember(t, base, "m2")
			primary.byInitdb(ctx, t, before)
			primary.start(ctx, t)
			eventually(ctx, t, func() bool {
				return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_roles WHERE rolname = 'gausskit' AND rolcanlogin AND rolreplication") == "1" &&
					primary.ask(ctx, t, "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'")[:5] == "SCRAM"
			})
			testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
			standby.streams(ctx, t)
			testkit.Must(t, standby.engine.Detach(ctx))
			primary.exec(ctx, t, "CREATE TABLE lost (x int)")
			testkit.Must(t, primary.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			standby.exec(ctx, t, "CREATE TABLE kept (x int)")
			testkit.Must(t, primary.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: standby.Upstream(), NoCopy: true})) // pg_rewind reads files
		})
	}
}
