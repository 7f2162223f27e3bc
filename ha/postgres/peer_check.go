// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// askerName is the application_name of sessions that probe other members.
const askerName = "gausskit:ask"

// asker holds the session used to probe other members.
type asker = postmaster.PeerSession[*pgx.Conn]

func newAsker() *asker {
	return postmaster.NewPeerSession(func(c *pgx.Conn) { _ = c.PgConn().Conn().Close() })
}

var errInRecovery = errors.New("the server is a standby")

// AskPeer implements ha.PeerAsker. It checks whether another member's server is in recovery,
// connecting to database postgres as the replication role. The session is kept for ten seconds. A
// server that rejects the connection still counts as responding, unless the reason is that it is
// starting or shutting down.
func (e *Engine) AskPeer(ctx context.Context, peer ha.Upstream) error {
	connect := func(ctx context.Context) (*pgx.Conn, error) { return e.peers.connect(ctx, peer) }
	err := e.asker.Ask(ctx, string(peer.Member)+" at "+peer.Address, connect, func(ctx context.Context, conn *pgx.Conn) (wrong, err error) {
		standby, err := inRecovery(ctx, conn)
		if standby {
			wrong = errInRecovery
		}
		return wrong, err
	})
	if err == nil || isServerResponse(err) {
		return nil
	}
	return e.failed("ask", fmt.Errorf("%s at %s: %w", peer.Member, peer.Address, err))
}

func connectOnce(ctx context.Context, cfg *pgx.ConnConfig) (*pgx.Conn, error) {
	defer engine.OneConnection(&cfg.Config)()
	return pgx.ConnectConfig(ctx, cfg)
}

// isServerResponse reports whether err is a response from a running server: any server error except
// "starting up" and "shutting down".
func isServerResponse(err error) bool {
	var pg *pgconn.PgError
	return errors.As(err, &pg) && !unresponsive(err)
}

// AskRefusal implements ha.RefusalAsker. It logs in to the peer just as this member's WAL receiver
// would. A server that is starting or shutting down reports this state before it checks the role
// and the access rules.
func (e *Engine) AskRefusal(ctx context.Context, peer ha.Upstream) (shared bool, err error) {
	conn, err := e.peers.replicate(ctx, peer, 0)
	if err == nil {
		_ = conn.Conn().Close()
		e.procs.wakeReceiver()
		return false, e.failed("ask", fmt.Errorf("%s at %s: %w", peer.Member, peer.Address, ha.ErrAdmitted))
	}
	if !sqlstate.Is(err, codeNotAuthorized, codeWrongPassword, codeNoPrivilege, codeTooMany) {
		return false, e.failed("ask", err)
	}
	e.slots.recordLogin(peer, err)
	return e.logins.rejectsLocally(ctx, err), nil
}

// roleQuery queries the role attributes that a server checks when a WAL receiver logs in.
const roleQuery = `SELECT rolcanlogin AND (rolreplication OR rolsuper) AND rolconnlimit <> 0 AND coalesce(rolvaliduntil > now(), true), coalesce(rolpassword, '')
	FROM pg_authid WHERE rolname = $1`

// rejectsLocally reports whether the local server would reject the replication role for the same
// reason as the peer did. The role and its password are replicated, but pg_hba.conf is not.
func (lg *logins) rejectsLocally(ctx context.Context, refusal error) bool {
	password, err := lg.passFile.Password(false)
	if err != nil {
		return false
	}
	srv, err := lg.procs.find()
	if err != nil || srv.pid == 0 {
		return false
	}
	var enters bool
	stored, err := inquire(ctx, lg.local, srv, func(ctx context.Context, conn *pgx.Conn) (stored string, err error) {
		err = conn.QueryRow(ctx, roleQuery, lg.cfg.Replication.User).Scan(&enters, &stored)
		return stored, err
	})
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return true
	case err != nil:
		return false
	}
	return !enters || sqlstate.Is(refusal, codeWrongPassword) && !pgconf.Verifies(stored, password)
}
