// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// admissionName is the application name of the sessions that test logins.
const admissionName = "gausskit:login"

// loginInfo holds the information collected by a test login. Observe cannot query it directly,
// because the queries need a new session or could wait for locks.
type loginInfo struct {
	server    int    // process ID of the postmaster
	role      uint32 // OID of the replication role; 0 if it does not exist
	commit    string // synchronous_commit that a client gets
	pinned    bool   // replication was already synchronous, so synchronous_commit should wait for standbys
	source    string // where the clients' synchronous_commit value was set
	overrides string // roles and databases whose synchronous_commit does not wait for standbys

	subscriptions subscriptionInfo
}

const loginQuery = `
SELECT coalesce((SELECT oid FROM pg_roles WHERE rolname = $1), 0), setting, source,
  (SELECT coalesce(string_agg(concat_ws(' in ', 'role ' || quote_ident(r.rolname), 'database ' || quote_ident(d.datname),
      CASE WHEN s.setrole = 0 AND s.setdatabase = 0 THEN 'all roles' END), ', ' ORDER BY r.rolname, d.datname), '')
    FROM pg_db_role_setting s CROSS JOIN unnest(s.setconfig) c
      LEFT JOIN pg_roles r ON r.oid = s.setrole LEFT JOIN pg_database d ON d.oid = s.setdatabase
    WHERE lower(split_part(c, '=', 1)) = 'synchronous_commit' AND lower(split_part(c, '=', 2)) <> ALL ($2))
FROM pg_settings WHERE name = 'synchronous_commit'`

// checkAdmission detects a server that still answers on the engine's open session but accepts no
// new sessions, and records that in o.
func (lg *logins) checkAdmission(srv server, o *ha.Observation) {
	engine.MarkClosed(o, lg.admission.Check(time.Now(), srv.pid, lg.tasks.run, func(ctx context.Context, second bool) error {
		return lg.tryLogin(ctx, srv, second)
	}))
}

// tryLogin opens a session as a client would. A second attempt connects to a different database, in
// case a lock is blocking logins to the first one.
func (lg *logins) tryLogin(ctx context.Context, srv server, second bool) error {
	database, names := defaultDatabase, lg.managed.inForce.Load()
	if second {
		database = fallbackDatabase
	}
	conn, err := lg.local.loginTo(ctx, database)
	if sqlstate.Is(err, codeNoDatabase, codeNotInState) && !second {
		conn, err = lg.local.loginTo(ctx, fallbackDatabase)
	}
	if transient(err) {
		// The Unix socket may have been deleted while clients still connect over TCP.
		remote, err := lg.peers.replicate(ctx, lg.cfg.upstream(), 0)
		if err == nil {
			return remote.Close(ctx)
		}
		if transient(err) {
			return fmt.Errorf("%w: %w", engine.ErrUnreachable, err)
		}
		return err
	}
	if err != nil {
		return err
	}
	defer closeSession(conn)
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	f := loginInfo{server: srv.pid, pinned: names != nil && names.value != ""}
	if conn.QueryRow(ctx, loginQuery, lg.cfg.Replication.User, pgconf.WaitingLevels()).Scan(&f.role, &f.commit, &f.source, &f.overrides) != nil {
		return nil
	}
	// This is a separate query, because DROP SUBSCRIPTION locks the catalog while it waits for the publisher.
	if f.subscriptions, err = readSubscriptions(ctx, conn); err != nil {
		f.subscriptions = lg.loginInfoOf(srv).subscriptions
	}
	lg.login.Store(&f)
	return nil
}

func (s *localServer) loginTo(ctx context.Context, database string) (*pgx.Conn, error) {
	cfg, err := s.config(route{database: database}, admissionName)
	if err != nil {
		return nil, err
	}
	delete(cfg.RuntimeParams, pgconf.SyncCommit)     // so that the session shows the value that clients get
	cfg.DefaultQueryExecMode = pgx.QueryExecModeExec // each query runs once, so preparing it would only add a round trip
	return connectOnce(ctx, cfg)
}

// loginInfoOf returns what the last login to this server found, or the zero value before the first
// login.
func (lg *logins) loginInfoOf(srv server) loginInfo {
	if f := lg.login.Load(); f != nil && f.server == srv.pid {
		return *f
	}
	return loginInfo{}
}

// loginHangs reports whether a new session gets no answer at all. A postmaster in that state does
// not forward a reload signal to its children, so a wait for a reload would never end.
func (s *localServer) loginHangs(ctx context.Context) bool {
	const timeout = 15 * time.Second
	try, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.loginTo(try, defaultDatabase)
	if err == nil {
		closeSession(conn)
	}
	return err != nil && try.Err() != nil && ctx.Err() == nil
}
