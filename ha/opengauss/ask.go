// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// askerName is the application name of sessions with other members.
const askerName = "gausskit:ask"

// spareAccount is how long the engine waits before it resends a password that a server has
// rejected. The tenth failed login would lock the account (failed_login_attempts).
const spareAccount = 10 * time.Minute

// asker is a session for querying other members.
type asker = postmaster.PeerSession[*pgconn.PgConn]

func newAsker() *asker {
	return postmaster.NewPeerSession(func(c *pgconn.PgConn) { _ = c.Conn().Close() })
}

// notPrimaryError is the response of a server that is not a primary.
type notPrimaryError struct{ HAState }

// Error returns the server's role and state.
func (e notPrimaryError) Error() string {
	return fmt.Sprintf("the server is %s, %s", FormatRole(e.Role), e.State)
}

// AskPeer implements ha.PeerAsker. It queries the role of another member's server, as Config.User
// in database postgres, over a session that is kept for ten seconds. A server still counts as
// responding when its access rules or its connection limit reject the session. It also counts as
// responding when it requests a password and none is configured. A server that is starting,
// stopping, stepping down or waiting for its role does not count as responding.
//
// If a server rejects the password, AskPeer does not send the password to that server for ten
// minutes, because openGauss locks accounts. During that time, the server's request for a password
// counts as a response.
func (e *Engine) AskPeer(ctx context.Context, peer ha.Upstream) error {
	err := e.peers.askPrimary(ctx, peer)
	if err == nil || refusesSession(err) {
		return nil
	}
	return e.failed("ask", fmt.Errorf("%s at %s: %w", peer.Member, peer.Address, err))
}

// AskRefusal implements ha.RefusalAsker. It runs the same query as [Engine.AskPeer]. openGauss
// admits a WAL receiver by its address, so there is no replication login that AskRefusal could test.
// After a start or a disconnection, a standby needs more than a second to start a receiver. During
// that time, the query shows that the primary is running.
func (e *Engine) AskRefusal(ctx context.Context, peer ha.Upstream) (shared bool, err error) {
	switch err = e.peers.askPrimary(ctx, peer); {
	case refusesSession(err):
		return false, nil
	case err == nil:
		err = ha.ErrAdmitted
	}
	return false, e.failed("ask", fmt.Errorf("%s at %s: %w", peer.Member, peer.Address, err))
}

// askPrimary returns nil if another member's server responds as a primary.
func (pc *peerClient) askPrimary(ctx context.Context, peer ha.Upstream) error {
	connect := func(ctx context.Context) (*pgconn.PgConn, error) { return pc.connectPeer(ctx, peer) }
	return pc.asker.Ask(ctx, string(peer.Member)+" at "+peer.Address, connect, func(ctx context.Context, conn *pgconn.PgConn) (wrong, err error) {
		s, err := stateOver(ctx, conn)
		if err == nil && (s.Role != ha.RolePrimary && s.Role != ha.RoleNormal || s.State == StateDemoting) {
			wrong = notPrimaryError{s}
		}
		return wrong, err
	})
}

// stateOver queries role and state over a session.
func stateOver(ctx context.Context, conn *pgconn.PgConn) (HAState, error) {
	all, err := ask(ctx, conn, stateQuery)
	if err != nil {
		return HAState{}, err
	}
	if len(all) != 1 || len(all[0]) != 1 {
		return HAState{}, fmt.Errorf("%w: %s: want one row", ErrFormat, stateQuery)
	}
	return ReadHAState(all[0][0])
}

// connectPeer opens a session with another member.
func (pc *peerClient) connectPeer(ctx context.Context, up ha.Upstream) (*pgconn.PgConn, error) {
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return nil, err
	}
	cfg.RuntimeParams["application_name"] = askerName
	conn, err := connectOnce(ctx, cfg)
	pc.noteRefusal(up, cfg, err)
	return conn, err
}

// peerConfig returns the login configuration for another member. It omits the password if that
// server rejected it recently.
func (pc *peerClient) peerConfig(up ha.Upstream) (*pgconn.Config, error) {
	p, err := pc.cfg.peerAt(up)
	if err != nil {
		return nil, err
	}
	cfg, err := pc.peerLogin(p)
	if err == nil && pc.refused.lately(attempt{up.Address, Secret(cfg.Password)}) {
		cfg.Password = ""
	}
	return cfg, err
}

// noteRefusal records that a server rejected the password.
func (pc *peerClient) noteRefusal(up ha.Upstream, cfg *pgconn.Config, err error) {
	if cfg.Password != "" && errors.Is(err, gausspgx.ErrWrongPassword) {
		pc.refused.note(attempt{up.Address, Secret(cfg.Password)})
		if choose := pc.cfg.ChoosePassword; choose != nil {
			choose(Secret(cfg.Password))
		}
	}
}

// RetryPasswords ends the ten minutes for which the engine withholds a rejected password; see [Engine.AskPeer].
// Call it when the password of Config.User has changed in the database.
func (e *Engine) RetryPasswords() { e.peers.forgetRefusals() }

func (pc *peerClient) forgetRefusals() {
	pc.refused.mu.Lock()
	defer pc.refused.mu.Unlock()
	clear(pc.refused.at)
}

// attempt is a login at a server.
type attempt struct {
	address  string
	password Secret
}

// refusals tracks the servers that have rejected a password.
type refusals struct {
	mu sync.Mutex
	at map[attempt]time.Time
	// logged is when a rejected login, for whatever reason, was last logged.
	logged map[string]time.Time
}

// isNews reports whether a rejected login at the address should be logged. Rejections are logged
// once a minute.
func (r *refusals) isNews(address string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.logged[address]) < time.Minute {
		return false
	}
	if r.logged == nil {
		r.logged = map[string]time.Time{}
	}
	r.logged[address] = time.Now()
	return true
}

func (r *refusals) note(a attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[attempt]time.Time{}
	}
	r.at[a] = time.Now()
}

func (r *refusals) ever(a attempt) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.at[a]
	return ok
}

func (r *refusals) lately(a attempt) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.at[a]
	return ok && time.Since(at) < spareAccount
}

// connectOnce opens a session over exactly one connection.
func connectOnce(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
	defer engine.OneConnection(cfg)()
	return pgconn.ConnectConfig(ctx, cfg)
}

// refusesSession reports whether err is a rejection by a running server. The cause can be its
// authentication rules (class 28), its connection limit (53300), or a request for credentials that
// the engine lacks or withholds.
func refusesSession(err error) bool {
	return sqlstate.Is(err, "28000", "28P01", "53300") ||
		errors.Is(err, gausspgx.ErrNoPassword) || errors.Is(err, gausspgx.ErrDowngrade)
}

// answers reports whether err is a response from the server, as opposed to silence.
func answers(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer)
}

// isStatementError reports whether a statement failed in a session that remains usable.
func isStatementError(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && answer.Severity == "ERROR"
}
