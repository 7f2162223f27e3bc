// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// askerName is what sessions with other members call themselves.
const askerName = "gausskit:ask"

// spareAccount is for how long a server that has refused the password is not
// given it again: a tenth failure locks the account (failed_login_attempts).
const spareAccount = 10 * time.Minute

// asker asks other members.
type asker = postmaster.PeerSession[*pgconn.PgConn]

func newAsker() *asker {
	return postmaster.NewPeerSession(func(c *pgconn.PgConn) { _ = c.Conn().Close() })
}

// notPrimaryError is the answer of a server that is none.
type notPrimaryError struct{ HAState }

// Error names role and state.
func (e notPrimaryError) Error() string {
	return fmt.Sprintf("the server is %s, %s", FormatRole(e.Role), e.State)
}

// AskPeer implements ha.PeerAsker: it asks the server of another member for its
// role, as Config.User in database postgres, over a session that is kept for ten
// seconds. A server that refuses the session by its rules, or because it has too
// many, has answered; so has one that wants a password where none is configured.
// One that starts, stops, steps down or waits to be told its role has not.
//
// A server that has refused the password is not given it again for ten minutes:
// openGauss locks accounts. That it asks for one is answer enough.
func (e *Engine) AskPeer(ctx context.Context, peer ha.Upstream) error {
	connect := func(ctx context.Context) (*pgconn.PgConn, error) { return e.connectPeer(ctx, peer) }
	err := e.asker.Ask(ctx, string(peer.Member)+" at "+peer.Address, connect, func(ctx context.Context, conn *pgconn.PgConn) (wrong, err error) {
		s, err := stateOver(ctx, conn)
		if err == nil && (s.Role != ha.RolePrimary && s.Role != ha.RoleNormal || s.State == StateDemoting) {
			wrong = notPrimaryError{s}
		}
		return wrong, err
	})
	if err == nil || refusesSession(err) {
		return nil
	}
	return e.failed("ask", fmt.Errorf("%s at %s: %w", peer.Member, peer.Address, err))
}

// stateOver asks for role and state over a session.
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

// connectPeer makes a session with another member.
func (e *Engine) connectPeer(ctx context.Context, up ha.Upstream) (*pgconn.PgConn, error) {
	cfg, err := e.peerConfig(up)
	if err != nil {
		return nil, err
	}
	cfg.RuntimeParams["application_name"] = askerName
	conn, err := connectOnce(ctx, cfg)
	e.noteRefusal(up, cfg, err)
	return conn, err
}

// peerConfig is how to log in to another member. A server that has refused the
// password lately gets none.
func (e *Engine) peerConfig(up ha.Upstream) (*pgconn.Config, error) {
	p, err := e.cfg.peerAt(up)
	if err != nil {
		return nil, err
	}
	cfg, err := e.peerLogin(p)
	if err == nil && e.refused.lately(up.Address) {
		cfg.Password = ""
	}
	return cfg, err
}

// noteRefusal keeps that a server has refused the password that it was given.
func (e *Engine) noteRefusal(up ha.Upstream, cfg *pgconn.Config, err error) {
	if cfg.Password != "" && errors.Is(err, gausspgx.ErrWrongPassword) {
		e.refused.note(up.Address)
	}
}

// refusals are the servers that have refused the password, by address.
type refusals struct {
	mu sync.Mutex
	at map[string]time.Time
	// logged is when a rejected login, for whatever reason, was last logged.
	logged map[string]time.Time
}

// isNews reports whether a rejected login at the address should be logged: once a minute.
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

func (r *refusals) note(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[string]time.Time{}
	}
	r.at[address] = time.Now()
}

func (r *refusals) lately(address string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.at[address]
	return ok && time.Since(at) < spareAccount
}

// connectOnce makes a session that never becomes two.
func connectOnce(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
	defer engine.OneConnection(cfg)()
	return pgconn.ConnectConfig(ctx, cfg)
}

// refusesSession reports whether an error is the answer of a server that runs:
// it knows its own rules (class 28), has no room (53300), or wants what we do not
// have or do not give.
func refusesSession(err error) bool {
	return hasCode(err, "28000", "28P01", "53300") ||
		errors.Is(err, gausspgx.ErrNoPassword) || errors.Is(err, gausspgx.ErrDowngrade)
}

// answers reports whether an error is what a server said, and not that it was silent.
func answers(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer)
}

// hasCode reports whether err is a server's answer with one of the SQLSTATEs.
func hasCode(err error, codes ...string) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && slices.Contains(codes, answer.Code)
}
