// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestAccessChangesUnderWrites verifies that a new client can connect while a session keeps
// writing, and that invalid rules change nothing.
func TestAccessChangesUnderWrites(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.start(ctx, t)
	testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{}))
	m.ask(ctx, t, "SELECT 1")
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "CREATE ROLE late LOGIN PASSWORD 'secret'")
	testkit.Must(t, err)
	_, port, _ := strings.Cut(m.Upstream().Address, ":")
	getsIn := func() error {
		c, err := pgx.Connect(ctx, "host=127.0.0.1 sslmode=disable user=late password=secret dbname=postgres port="+port)
		if err != nil {
			return err
		}
		return c.Close(ctx)
	}
	shut, open := append(slices.Clone(m.cfg.Access), "host all late 127.0.0.1/32 reject"), append(slices.Clone(m.cfg.Access), "host postgres late 127.0.0.1/32 scram-sha-256")
	testkit.Must(t, m.engine.SetAccess(ctx, shut))
	if getsIn() == nil {
		t.Error("a client gets in whom the rules reject")
	}
	w := m.writes(ctx, t)
	testkit.Must(t, m.engine.SetAccess(ctx, open))
	if err := getsIn(); err != nil {
		t.Errorf("the rules are in force, and: %v", err)
	}
	before, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "pg_hba.conf"))
	testkit.Must(t, err)
	for _, bad := range []string{"host all all 127.0.0.1/32 scram", "host all all 300.0.0.1/32 trust", "hots all all all trust"} {
		if err := m.engine.SetAccess(ctx, []string{bad}); err == nil || !strings.Contains(err.Error(), strings.Fields(bad)[0]) && !strings.Contains(err.Error(), "pg_hba.conf: line") {
			t.Errorf("SetAccess(%q) = %v, want an error that names the rule or its line", bad, err)
		}
	}
	after, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "pg_hba.conf"))
	testkit.Must(t, err)
	if string(after) != string(before) {
		t.Errorf("a refused rule has changed the file:\n%s", after)
	}
	testkit.Must(t, getsIn())
	w.Stop()
	testkit.Must(t, w.Err())
}

// TestFailingSetup verifies that a failed setup leaves no data behind.
func TestFailingSetup(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newMember(t, tempDir(t), "m1")
	m.cfg.Setup = func(context.Context, string) error { return errors.New("no such luck") }
	m.replaceEngine()
	if err := m.engine.Init(ctx); err == nil || !strings.Contains(err.Error(), "no such luck") {
		t.Errorf("init: %v; want an error with \"no such luck\"", err)
	}
	if o := m.observe(ctx, t); o.Running || o.Data != ha.DataNone {
		t.Errorf("afterwards: %+v; want neither a server nor data", o)
	}
}

// TestReplicationRoleIsLocked covers the case in which the role is locked or expires while the
// database runs. Existing streams continue, but no standby can reconnect.
func TestReplicationRoleIsLocked(t *testing.T) {
	ctx, a, b := newPair(t)
	for _, change := range []string{"VALID UNTIL '2020-01-01'", "NOLOGIN", "CONNECTION LIMIT 0"} {
		a.exec(ctx, t, "ALTER ROLE gausskit "+change, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
		eventually(ctx, t, func() bool { return !b.observe(ctx, t).Streaming })
		testkit.Must(t, a.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
		eventually(ctx, t, func() bool {
			a.observe(ctx, t)
			return b.observe(ctx, t).Streaming
		})
	}
	// Simulate an external tool that overwrites pg_hba.conf and locks out even the manager.
	testkit.Must(t, os.WriteFile(filepath.Join(a.cfg.DataDir, "pg_hba.conf"), []byte("local all all reject\n"), 0o600))
	pid, err := a.pid()
	testkit.Must(t, err)
	testkit.Must(t, syscall.Kill(pid, syscall.SIGHUP))
	testkit.Must(t, b.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, b.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: a.Upstream()}))
	eventually(ctx, t, func() bool {
		a.observe(ctx, t)
		return b.observe(ctx, t).Streaming
	})
	a.exec(ctx, t, "CREATE TABLE confirmed (x int)")
}

// TestRejectedMemberGivesAdvice checks the advice given when the replication role is missing on a
// server that another program manages.
func TestRejectedMemberGivesAdvice(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newMember(t, base, "m2")
	primary.start(ctx, t)
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	primary.byHand(ctx, t)
	eventually(ctx, t, func() bool { return primary.observe(ctx, t).Answers })
	primary.execIn(ctx, t, "template1", "DROP OWNED BY gausskit") // privileges are granted in both databases, one after the other
	primary.exec(ctx, t, "DROP OWNED BY gausskit", "DROP ROLE gausskit")
	err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()})
	if err == nil || !strings.Contains(err.Error(), "CREATE ROLE gausskit LOGIN REPLICATION") || !strings.Contains(err.Error(), "GRANT EXECUTE ON FUNCTION pg_catalog.pg_ls_dir") {
		t.Errorf("rejoin: %v; want the statements that create the role and grant its rights", err)
	}
}

// TestPasswordsWithAnyCharacters covers passwords with non-ASCII characters, which the server and
// libpq normalize.
func TestPasswordsWithAnyCharacters(t *testing.T) {
	ctx := testContext(t)
	base := tempDir(t)
	for i, password := range []postgres.Secret{"x²", "ﬁsh", "a\u00a0b", "pa\u0308ss", "pässwörd", "🐘²", "soft\u00adhyphen"} {
		t.Run(string(password), func(t *testing.T) {
			needPostgres(t)
			primary, standby := newCopy(t, base, ha.MemberID("a"+string(rune('0'+i)))), newCopy(t, base, ha.MemberID("b"+string(rune('0'+i))))
			for _, m := range []*member{primary, standby} {
				m.cfg.Replication.Password = password
				m.replaceEngine()
			}
			primary.start(ctx, t)
			verifier, err := postgres.PasswordVerifier(password)
			testkit.Must(t, err)
			primary.exec(ctx, t, "ALTER ROLE gausskit PASSWORD '"+verifier+"'")
			testkit.Must(t, standby.engine.AskPeer(ctx, primary.Upstream())) // connects with pgx
			if peers, err := standby.engine.FindSource(ctx, []string{primary.Upstream().Address}); err != nil || len(peers) != 1 {
				t.Errorf("not let in: %v, %v", peers, err)
			}
			standby.follow(ctx, t, primary) // connects with libpq
		})
	}
}

// TestGroupReadsAllFiles verifies that a database created with group access keeps that access on all
// members.
func TestGroupReadsAllFiles(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newMember(t, base, "m1"), newMember(t, base, "m2")
	primary.cfg.InitOptions = append(primary.cfg.InitOptions, "--allow-group-access")
	primary.replaceEngine()
	testkit.Must(t, primary.engine.Init(ctx))
	primary.start(ctx, t)
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	standby.streams(ctx, t)
	for _, m := range []*member{primary, standby} {
		testkit.Must(t, filepath.WalkDir(m.cfg.DataDir, func(path string, entry os.DirEntry, err error) error {
			if err != nil {
				return nil // the file was removed meanwhile
			}
			info, err := entry.Info()
			if err == nil && info.Mode().Perm()&0o040 == 0 && entry.Name() != "postmaster.opts" {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			return nil
		}))
	}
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
			t.Fatalf("%s failed: %v: %s; want success without an ERROR line", program, err, out)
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
