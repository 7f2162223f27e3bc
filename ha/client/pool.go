// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/pgxread"
	"github.com/gausskit/gausskit/internal/network/slowstart"
)

// session is the state of one pooled connection.
type session struct {
	target     *route.Target
	login      *slowstart.Login
	committing atomic.Bool // COMMIT has been sent, and the response has not arrived yet
	warned     atomic.Bool // the server has sent a warning since the last commit began
	abandoned  atomic.Bool // a statement's context has ended since the transaction began
	timedOut   atomic.Bool // the server has ended the session because its transaction took too long

	// Only the current user of the connection accesses these fields.
	postgres bool        // the server is PostgreSQL, not openGauss
	prepares bool        // the connection uses named prepared statements
	inspects bool        // commits skip the guard and inspect the transaction first
	table    *tokenTable // nil until it has been looked up
	permit   *sharing    // see admission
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
	dialer := slowstart.New(c.router, purpose)
	cfg.BeforeConnect = func(ctx context.Context, conn *pgx.ConnConfig) error {
		if beforeConnect != nil {
			if err := beforeConnect(ctx, conn); err != nil {
				return err
			}
		}
		return c.connect(ctx, conn, dialer, purpose)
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
	if purpose == route.Write {
		return c.admission.newPool(cfg)
	}
	return pgxpool.NewWithConfig(context.Background(), cfg)
}

// connect opens the socket for a new connection, and configures pgx to use that socket. The chosen
// member may change while connect waits, so connect must run before pgx chooses the host's TLS
// settings.
func (c *Cluster) connect(ctx context.Context, config *pgx.ConnConfig, dialer *slowstart.Dialer, purpose route.Purpose) error {
	cfg := &config.Config
	ctx, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	dialed, err := dialer.Dial(ctx, slowstart.Request{Dial: route.DialFunc(cfg.DialFunc)})
	if err != nil {
		return err
	}
	socket, target := dialed.Socket, dialed.Target
	attempts := slices.DeleteFunc(hosts(cfg), func(h *pgconn.FallbackConfig) bool { return address(h) != target.Address })
	if len(attempts) == 0 {
		return errors.Join(errors.New("client: connect: BeforeConnect must not change the hosts"), socket.Close())
	}
	cfg.Host = attempts[0].Host
	cfg.Port = attempts[0].Port
	cfg.TLSConfig = attempts[0].TLSConfig
	cfg.Fallbacks = attempts[1:]
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	s, afterConnect := &session{target: target, login: dialed.Login}, cfg.AfterConnect
	s.attach(cfg, socket)
	s.watchEnd(cfg)
	cfg.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		s.login.Done() // pgx has no hook for a failed login, whose slot expires instead
		conn.CustomData()[sessionKey] = s
		s.describe(conn, config.DefaultQueryExecMode)
		if purpose == route.Write {
			if err := c.checkPrimary(ctx, conn, target); err != nil {
				return err
			}
		}
		if afterConnect != nil {
			return afterConnect(ctx, conn)
		}
		return nil
	}
	return nil
}

// attach adds the session's hooks to the configuration of one connection. The first connection
// attempt uses the given socket.
func (s *session) attach(cfg *pgconn.Config, socket net.Conn) {
	dial, onNotice := route.DialFunc(cfg.DialFunc), cfg.OnNotice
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
	cfg.OnNotice = func(conn *pgconn.PgConn, n *pgconn.Notice) {
		if n.Code == codeWarning || n.Code == codeAdminShutdown || cmp.Or(n.SeverityUnlocalized, n.Severity) == "WARNING" {
			s.warned.Store(true)
		}
		if onNotice != nil {
			onNotice(conn, n)
		}
	}
}

// watchEnd adds the hooks that record why the session ends.
func (s *session) watchEnd(cfg *pgconn.Config) {
	onError := cfg.OnPgError
	buildHandler := cfg.BuildContextWatcherHandler
	buildFrontend := cfg.BuildFrontend
	cfg.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend { return buildFrontend(pgxread.Wrap(r), w) }
	cfg.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		switch err.Code {
		case codeIdleInTransaction, codeTransactionTimeout:
			s.timedOut.Store(true)
		case codeCannotConnect:
			s.login.Refused()
		}
		return onError == nil || onError(conn, err)
	}
	cfg.BuildContextWatcherHandler = func(conn *pgconn.PgConn) ctxwatch.Handler {
		return contextHandler{buildHandler(conn), s}
	}
}

// contextHandler records that a statement's context has ended.
type contextHandler struct {
	ctxwatch.Handler
	session *session
}

// HandleCancel implements [ctxwatch.Handler].
func (h contextHandler) HandleCancel(ctx context.Context) {
	h.session.abandoned.Store(true)
	h.Handler.HandleCancel(ctx)
}

// duringCommit calls a function that commits, and blocks cancel requests until the server responds.
func (s *session) duringCommit(conn *pgx.Conn, commit func() error) error {
	s.warned.Store(false)
	s.committing.Store(true)
	err := commit()
	if !conn.IsClosed() {
		s.committing.Store(false)
	}
	return err
}

// describe records what the server supports and how the connection sends statements.
func (s *session) describe(conn *pgconn.PgConn, mode pgx.QueryExecMode) {
	// openGauss reports version 9.2.
	s.postgres = !strings.HasPrefix(conn.ParameterStatus("server_version"), "9.")
	s.prepares = mode == pgx.QueryExecModeCacheStatement
	// In these modes the server analyzes the token's INSERT before the guard has run.
	describesFirst := mode == pgx.QueryExecModeCacheDescribe || mode == pgx.QueryExecModeDescribeExec
	s.inspects = describesFirst || !s.postgres
}
