// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/route"
)

// session is the state of one pooled connection.
type session struct {
	target     *route.Target
	committing atomic.Bool // COMMIT has been sent, and the response has not arrived yet
	warned     atomic.Bool // the server has sent a warning since the last commit began
}

// sessionKey is the key of the session in the connection's custom data.
const sessionKey = "github.com/gausskit/gausskit/ha/client"

func sessionOf(conn *pgx.Conn) *session {
	s, _ := conn.PgConn().CustomData()[sessionKey].(*session) // set for every connection of the pools
	return s
}

// newPool creates a pool whose connections go to the members that the router chooses.
func (c *Cluster) newPool(base *pgxpool.Config, purpose route.Purpose) (*pgxpool.Pool, error) {
	cfg := base.Copy()
	cfg.ConnConfig.ValidateConnect = nil
	// Without keepalives on its side, the server would keep the locks of a lost session for hours.
	for name, value := range map[string]string{"tcp_keepalives_idle": "5", "tcp_keepalives_interval": "5", "tcp_keepalives_count": "4"} {
		cfg.ConnConfig.RuntimeParams[name] = cmp.Or(cfg.ConnConfig.RuntimeParams[name], value)
	}
	//lint:ignore SA1019 the pool ignores the caller's BeforeAcquire once PrepareConn is set
	beforeAcquire := cfg.BeforeAcquire
	beforeConnect, prepare := cfg.BeforeConnect, cfg.PrepareConn
	cfg.BeforeConnect = func(ctx context.Context, conn *pgx.ConnConfig) error {
		if beforeConnect != nil {
			if err := beforeConnect(ctx, conn); err != nil {
				return err
			}
		}
		return c.connect(ctx, &conn.Config, purpose)
	}
	cfg.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		switch {
		case !sessionOf(conn).target.Current():
			return false, nil
		case prepare != nil:
			return prepare(ctx, conn)
		}
		return beforeAcquire == nil || beforeAcquire(ctx, conn), nil
	}
	return pgxpool.NewWithConfig(context.Background(), cfg)
}

// connect opens the socket for a new connection, and configures cfg to use that socket. The chosen
// member may change while connect waits, so connect must run before pgx chooses the host's TLS
// settings.
func (c *Cluster) connect(ctx context.Context, cfg *pgconn.Config, purpose route.Purpose) error {
	ctx, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	socket, target, err := c.router.Dial(ctx, purpose, route.DialFunc(cfg.DialFunc))
	if err != nil {
		return err
	}
	attempts := slices.DeleteFunc(hosts(cfg), func(h *pgconn.FallbackConfig) bool { return address(h) != target.Address })
	if len(attempts) == 0 {
		return errors.Join(errors.New("client: connect: BeforeConnect must not change the hosts"), socket.Close())
	}
	cfg.Host, cfg.Port, cfg.TLSConfig, cfg.Fallbacks = attempts[0].Host, attempts[0].Port, attempts[0].TLSConfig, attempts[1:]
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	(&session{target: target}).attach(cfg, socket)
	return nil
}

// attach adds the session's hooks to the configuration of one connection. The first connection
// attempt uses the given socket.
func (s *session) attach(cfg *pgconn.Config, socket net.Conn) {
	dial, afterConnect, onNotice := route.DialFunc(cfg.DialFunc), cfg.AfterConnect, cfg.OnNotice
	var used atomic.Bool
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		if !used.Swap(true) {
			return socket, nil
		}
		// pgx sends a cancel request when it abandons a connection. That would end the commit's wait
		// for the standbys, and make the transaction visible even though a failover could still lose it.
		if s.committing.Load() {
			return nil, errors.New("client: a commit must not be canceled")
		}
		return s.target.Dial(ctx, dial)
	}
	cfg.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if conn.CustomData()[sessionKey] = s; afterConnect != nil {
			return afterConnect(ctx, conn)
		}
		return nil
	}
	cfg.OnNotice = func(conn *pgconn.PgConn, n *pgconn.Notice) {
		if n.Code == codeWarning || n.Code == codeAdminShutdown || cmp.Or(n.SeverityUnlocalized, n.Severity) == "WARNING" {
			s.warned.Store(true)
		}
		if onNotice != nil {
			onNotice(conn, n)
		}
	}
}

// errUnconfirmed means that a commit has an unknown outcome: it may be kept or lost.
var errUnconfirmed = errors.New("the commit was not confirmed")

// commit commits a transaction. The error matches errUnconfirmed unless the outcome is certain.
func commit(ctx context.Context, tx pgx.Tx) error {
	conn := tx.Conn()
	s := sessionOf(conn)
	s.warned.Store(false)
	s.committing.Store(true)
	err := tx.Commit(ctx)
	if err != nil && conn.IsClosed() {
		return fmt.Errorf("%w: %w", errUnconfirmed, err)
	}
	s.committing.Store(false)
	if err == nil && s.warned.Load() { // a canceled wait for the standbys is reported only as a warning
		return fmt.Errorf("%w: the server sent a warning", errUnconfirmed)
	}
	return err
}
