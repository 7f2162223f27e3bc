// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// closeSession closes a session and ignores any error.
func closeSession(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx)
}

// withSession calls f with a new session.
func (s *localServer) withSession(ctx context.Context, f func(*pgx.Conn) error) error {
	conn, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer closeSession(conn)
	return f(conn)
}

// localServer runs SQL on this member's server, in new sessions or in one persistent connection.
// Every new connection forks a server process, which is most costly during a role change, when the
// machine is busy and writes are waiting.
type localServer struct {
	cfg      *Config
	dir      *pgdata.Dir
	programs *programs
	procs    *processes
	tasks    *tasks
	socket   postmaster.Socket

	sem          chan struct{} // held while conn is in use
	conn         *pgx.Conn
	route        usedRoute                     // how conn was opened
	pid          int                           // process ID of the postmaster that conn belongs to
	streaming    atomic.Bool                   // whether the last observation found the standby streaming
	detachedAt   atomic.Pointer[time.Duration] // when the standby stopped streaming, on the clock of monitor.replies
	seen         atomic.Pointer[lastObservation]
	loginProblem atomic.Pointer[string] // why a new connection to the upstream fails; see recordLogin
}

// detachedFor returns how long observations have shown that the standby is not streaming.
func (s *localServer) detachedFor(a observationRow) time.Duration {
	if a.streaming {
		s.detachedAt.Store(nil)
		return 0
	}
	s.detachedAt.CompareAndSwap(nil, &a.began)
	if since := s.detachedAt.Load(); since != nil {
		return a.began - *since
	}
	return 0
}

func (s *localServer) close() {
	s.sem <- struct{}{}
	defer func() { <-s.sem }()
	s.drop()
}

func (s *localServer) drop() {
	if s.conn != nil {
		closeSession(s.conn)
		s.conn = nil
	}
}

// errNotUp means that the server's status shows that it accepts no connections.
var errNotUp = errors.New("the server is starting or stopping")

// onSession calls f with the persistent connection, reconnecting if the server has restarted or the
// connection has broken. In that case f may be called twice, so it must be idempotent. It must also
// be fast, because other callers wait for it. A fallback connection (see route) is closed
// afterwards, because keeping it open would block other operations.
func (s *localServer) onSession(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.release()
	return s.onHeldSession(ctx, srv, f)
}

// These timeouts limit a query, and the opening of its connection, after the caller has stopped
// waiting for the result.
const (
	queryTimeout = observeTimeout
	openTimeout  = 4 * observeTimeout
)

// inquire runs a query on the persistent connection, which stays open even if ctx expires; see
// [engine.Outlast].
func inquire[T any](ctx context.Context, s *localServer, srv server, query func(context.Context, *pgx.Conn) (T, error)) (T, error) {
	var none T
	if err := s.acquire(ctx); err != nil {
		return none, err
	}
	return engine.Outlast(ctx, s.tasks.workers.Go, func() (value T, err error) {
		defer s.release()
		opening, cancel := context.WithTimeout(s.tasks.ctx, openTimeout)
		defer cancel()
		err = s.onHeldSession(opening, srv, func(conn *pgx.Conn) (err error) {
			asking, cancel := context.WithTimeout(s.tasks.ctx, queryTimeout)
			defer cancel()
			value, err = query(asking, conn)
			return err
		})
		return value, err
	})
}

func (s *localServer) acquire(ctx context.Context) error {
	select {
	case s.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// release releases the connection to the next caller.
func (s *localServer) release() {
	if s.route.route != defaultRoute {
		s.drop()
	}
	<-s.sem
}

// onHeldSession is like onSession for a caller that already holds the connection.
func (s *localServer) onHeldSession(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	if s.conn != nil && (s.pid != srv.pid || s.conn.IsClosed()) {
		s.drop()
	}
	for kept := s.conn != nil; ; kept = false {
		if s.conn == nil {
			if file, err := s.dir.ReadPidFile(); err == nil && file.PID == srv.pid && file.Refuses() {
				return errNotUp // do not make the server fork a process just to reject the connection
			}
			conn, used, err := s.open(ctx, applicationName, pgx.ConnectConfig)
			if err != nil {
				return err
			}
			s.conn = conn
			s.route = used
			s.pid = srv.pid
		}
		err := f(s.conn)
		if err == nil {
			return nil
		}
		broke := s.conn.IsClosed()
		s.drop()
		if !kept || !broke || ctx.Err() != nil {
			return err
		}
	}
}

// value runs a query that returns a single text value.
func (s *localServer) value(ctx context.Context, sql string, args ...any) (string, error) {
	var v string
	err := s.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, sql, args...).Scan(&v)
	})
	return v, err
}

// The SQLSTATE codes that the engine distinguishes.
const (
	codeCannotConnectNow = "57P03"
	codeAdminShutdown    = "57P01"
	codeCrashShutdown    = "57P02"
	codeTooMany          = "53300" // too many connections
	codeNotAuthorized    = "28000" // rejected by pg_hba.conf, or the role may not log in
	codeWrongPassword    = "28P01" // also returned for an expired password
	codeNoPrivilege      = "42501" // the role may not replicate
	codeNoResources      = "53000" // fork failed; the server itself sends no code
	codeNoDatabase       = "3D000"
	codeNotInState       = "55000" // for example, a database that accepts no connections
	codeDuplicateObject  = "42710"
	codeObjectInUse      = "55006"
	codeUndefinedObject  = "42704"
	codeNoSlot           = "53400" // all replication slots are in use
	codeUndefinedFile    = "58P01"
)

// notAcceptingConnections reports whether the server is starting or shutting down.
func notAcceptingConnections(err error) bool {
	return errors.Is(err, errNotUp) || sqlstate.Is(err, codeCannotConnectNow)
}

// queryRole finds the running server and asks whether it is a standby.
func (s *localServer) queryRole(ctx context.Context) (srv server, standby bool, err error) {
	if srv, err = s.procs.running(); err != nil {
		return srv, false, err
	}
	err = s.onSession(ctx, srv, func(conn *pgx.Conn) (err error) {
		standby, err = inRecovery(ctx, conn)
		return err
	})
	return srv, standby, err
}

// isStandby asks the server whether it is a standby. If the server accepts no connections,
// isStandby checks the signal file instead and returns refusing = true.
func (s *localServer) isStandby(ctx context.Context) (standby, refusing bool, err error) {
	_, standby, err = s.queryRole(ctx)
	if notAcceptingConnections(err) {
		left, err := s.dir.LastRole()
		return left == ha.RoleStandby, true, err
	}
	return standby, false, err
}

func inRecovery(ctx context.Context, conn *pgx.Conn) (standby bool, err error) {
	err = conn.QueryRow(ctx, "SELECT pg_is_in_recovery()").Scan(&standby)
	return standby, err
}
