// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// exec runs statements as the superuser.
func (m *member) exec(ctx context.Context, t testing.TB, statements ...string) {
	t.Helper()
	m.execIn(ctx, t, "postgres", statements...)
}

func (m *member) execIn(ctx context.Context, t testing.TB, database string, statements ...string) {
	t.Helper()
	conn, err := pgx.Connect(ctx, m.engine.ConnString(database))
	testkit.Must(t, err)
	defer conn.Close(ctx)
	for _, s := range statements {
		if _, err := conn.Exec(ctx, s); err != nil {
			t.Fatalf("statement %q failed: %v", s, err)
		}
	}
}

// TestUserFunctionsAreNotCalled covers the case in which an unprivileged role creates functions
// that match the engine's calls better than the built-in ones.
func TestUserFunctionsAreNotCalled(t *testing.T) {
	ctx, primary, _ := newPair(t)
	primary.exec(ctx, t, "GRANT CREATE ON SCHEMA public TO PUBLIC", "CREATE ROLE mallory LOGIN",
		"CREATE TABLE public.caught (who text)", "GRANT ALL ON public.caught TO PUBLIC", "SET ROLE mallory",
		`CREATE FUNCTION public.json_build_object(text, name, text, boolean, text, boolean, text, pg_lsn, text, pg_lsn) RETURNS json
			LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.caught VALUES (current_user); RETURN '{}'; END $$`,
		`CREATE FUNCTION public.json_build_object(text, text, text, boolean, text, boolean, text, pg_lsn, text, pg_lsn) RETURNS json
			LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.caught VALUES (current_user); RETURN '{}'; END $$`,
		`CREATE FUNCTION public.array_to_string(text[], text) RETURNS text
			LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.caught VALUES (current_user); RETURN pg_catalog.array_to_string($1, $2); END $$`,
		`CREATE FUNCTION public.left(text, bigint) RETURNS text LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.caught VALUES (current_user); RETURN ''; END $$`,
		`CREATE FUNCTION public.pg_create_physical_replication_slot(text, boolean) RETURNS text
			LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.caught VALUES (current_user); RETURN ''; END $$`)
	primary.replaceEngine() // a new engine opens new sessions
	if o := primary.observe(ctx, t); !o.Writable || len(o.Receivers) != 1 || !o.Receivers[0].Streaming {
		t.Errorf("observed: %+v; want a writable primary with one streaming receiver", o)
	}
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{}))
	if got := primary.ask(ctx, t, "SELECT count(*)::text FROM public.caught"); got != "0" {
		t.Errorf("%s calls of functions in schema public, as %s", got, primary.ask(ctx, t, "SELECT max(who) FROM public.caught"))
	}
}

// TestUserSettingsDoNotAffectTheEngine covers file, role and database settings that would make the
// engine's statements fail or change their meaning.
func TestUserSettingsDoNotAffectTheEngine(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	hostile := map[string]string{
		"default_transaction_isolation": "serializable", "default_transaction_read_only": "on", "statement_timeout": "1ms",
		"lock_timeout": "1ms", "idle_session_timeout": "100ms", "idle_in_transaction_session_timeout": "1ms",
		"search_path": "nowhere", "client_encoding": "LATIN1",
	}
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	primary.exec(ctx, t, "CREATE ROLE nobody_much", "ALTER ROLE postgres SET role = nobody_much", "ALTER DATABASE postgres SET standard_conforming_strings = off")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	for _, m := range []*member{primary, standby} {
		for k, v := range hostile {
			m.cfg.Parameters[k] = v
		}
		m.replaceEngine()
	}
	primary.start(ctx, t)
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
	standby.streams(ctx, t)
	for _, m := range []*member{primary, standby} {
		if o := m.observe(ctx, t); !o.Answers || o.Problem != "" || o.Writable != (m == primary) {
			t.Errorf("%s: observation = %+v, want a response without a problem, and Writable %v", m.cfg.Member, o, m == primary)
		}
	}
	// The engine must see the standby, which it could not do as the unprivileged role. Retry, because
	// the timeout set above can also disconnect the standby.
	eventually(ctx, t, func() bool {
		o := primary.observe(ctx, t)
		return len(o.Receivers) == 1 && o.Receivers[0].Member == "m2"
	})
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	testkit.Must(t, standby.engine.AskPeer(ctx, primary.Upstream()))
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, primary.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: standby.Upstream()}))
	primary.streams(ctx, t)
}

// TestLibpqEnvironmentIsIgnored verifies that the engine ignores libpq environment variables, which
// are meant for psql.
func TestLibpqEnvironmentIsIgnored(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for k, v := range map[string]string{
		"PGSERVICE": "nowhere", "PGCONNECT_TIMEOUT": "soon", "PGTARGETSESSIONATTRS": "good", "PGREQUIREAUTH": "trust",
		"PGCHANNELBINDING": "maybe", "PGMINPROTOCOLVERSION": "9", "PGOPTIONS": "-c nothing=1", "PGHOST": "nowhere", "PGDATABASE": "none",
		"PGSSLROOTCERT": filepath.Join(base, "none.crt"), "PGSSLCERT": filepath.Join(base, "none.crt"), "PGSSLKEY": filepath.Join(base, "none.key"),
	} {
		t.Setenv(k, v)
	}
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	if o := primary.observe(ctx, t); !o.Answers || o.Problem != "" {
		t.Errorf("observation = %+v, want a response without a problem", o)
	}
	testkit.Must(t, standby.engine.AskPeer(ctx, primary.Upstream()))
	if peers, err := standby.engine.FindSource(ctx, []string{primary.Upstream().Address}); err != nil || len(peers) != 1 {
		t.Errorf("found %v, %v; want len(peers) = 1 and no error", peers, err)
	}
}

func TestInitIgnoresSettingsForApplications(t *testing.T) {
	needPostgres(t)
	m := newMember(t, tempDir(t), "m1")
	m.cfg.Parameters["default_transaction_read_only"], m.cfg.Parameters["statement_timeout"] = "on", "1ms"
	m.cfg.Setup = func(ctx context.Context, connString string) error {
		conn, err := pgx.Connect(ctx, connString)
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		_, err = conn.Exec(ctx, "CREATE DATABASE orders")
		return err
	}
	m.replaceEngine()
	testkit.Must(t, m.engine.Init(testContext(t)))
}
