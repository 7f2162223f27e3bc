// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// hangUp closes a session and ignores any error.
func hangUp(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx)
}

// with calls f with a new session.
func (e *Engine) with(ctx context.Context, f func(*pgx.Conn) error) error {
	conn, err := e.connect(ctx)
	if err != nil {
		return err
	}
	defer hangUp(conn)
	return f(conn)
}

// session is the persistent connection to the local server. Every new connection forks a server
// process, which is most costly during a role change, when the machine is busy and writes are
// waiting.
type session struct {
	sem       chan struct{} // held while conn is in use
	conn      *pgx.Conn
	way       detour                        // how conn was opened
	pid       int                           // of the postmaster that conn belongs to
	streaming atomic.Bool                   // what the last observation saw
	alone     atomic.Pointer[time.Duration] // when the standby stopped streaming, on the clock of Engine.replies
	seen      atomic.Pointer[seen]
	entry     atomic.Pointer[string] // why a new connection to the upstream fails; see noteEntry
}

func newSession() *session { return &session{sem: make(chan struct{}, 1)} }

// aloneFor returns how long a standby has been observed not to be streaming.
func (s *session) aloneFor(a answer) time.Duration {
	if a.streaming {
		s.alone.Store(nil)
		return 0
	}
	s.alone.CompareAndSwap(nil, &a.began)
	if since := s.alone.Load(); since != nil {
		return a.began - *since
	}
	return 0
}

func (s *session) close() {
	s.sem <- struct{}{}
	defer func() { <-s.sem }()
	s.drop()
}

func (s *session) drop() {
	if s.conn != nil {
		hangUp(s.conn)
		s.conn = nil
	}
}

// errNotUp means that the server's status shows that it accepts no connections.
var errNotUp = errors.New("the server is starting or stopping")

// onSession calls f with the persistent connection, reconnecting if the server has restarted or the
// connection has broken. In that case f may be called twice, so it must be idempotent. It must also
// be fast, because other callers wait for it. A connection that did not use the usual door is
// closed afterwards, because it would block other uses of that door.
func (e *Engine) onSession(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	if err := e.session.take(ctx); err != nil {
		return err
	}
	defer e.session.leave()
	return e.talk(ctx, srv, f)
}

// Timeouts for a query whose caller has stopped waiting, and for opening its connection.
const (
	questionLimit = observeLimit
	openLimit     = 4 * observeLimit
)

// inquire runs a query on the persistent connection, which stays open even if ctx expires; see
// [engine.Outlast].
func inquire[T any](ctx context.Context, e *Engine, srv server, question func(context.Context, *pgx.Conn) (T, error)) (T, error) {
	var none T
	if err := e.session.take(ctx); err != nil {
		return none, err
	}
	return engine.Outlast(ctx, e.workers.Go, func() (value T, err error) {
		defer e.session.leave()
		opening, cancel := context.WithTimeout(e.background, openLimit)
		defer cancel()
		err = e.talk(opening, srv, func(conn *pgx.Conn) (err error) {
			asking, cancel := context.WithTimeout(e.background, questionLimit)
			defer cancel()
			value, err = question(asking, conn)
			return err
		})
		return value, err
	})
}

func (s *session) take(ctx context.Context) error {
	select {
	case s.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leave releases the connection to the next caller.
func (s *session) leave() {
	if s.way.door != usualDoor {
		s.drop()
	}
	<-s.sem
}

// talk is like onSession for a caller that already holds the connection.
func (e *Engine) talk(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	s := e.session
	if s.conn != nil && (s.pid != srv.pid || s.conn.IsClosed()) {
		s.drop()
	}
	for kept := s.conn != nil; ; kept = false {
		if s.conn == nil {
			if file, err := e.readPidFile(); err == nil && file.PID == srv.pid && file.shut() {
				return errNotUp // connecting would fork a process only to report this
			}
			conn, way, err := e.enter(ctx, applicationName, pgx.ConnectConfig)
			if err != nil {
				return err
			}
			s.conn, s.way, s.pid = conn, way, srv.pid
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
func (e *Engine) value(ctx context.Context, sql string, args ...any) (string, error) {
	var v string
	err := e.with(ctx, func(conn *pgx.Conn) error {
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
	codeNoRight          = "28000" // rejected by pg_hba.conf, or the role may not log in
	codeWrongPassword    = "28P01" // or an expired password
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

// hasCode reports whether the server answered with one of the codes.
func hasCode(err error, codes ...string) bool {
	var pg *pgconn.PgError
	if !errors.As(err, &pg) {
		return false
	}
	for _, c := range codes {
		if pg.Code == c {
			return true
		}
	}
	return false
}

// letsNobodyIn reports whether the server is starting or shutting down.
func letsNobodyIn(err error) bool {
	return errors.Is(err, errNotUp) || hasCode(err, codeCannotConnectNow)
}

// replicate opens a replication connection to another member's server. If within is 0, only ctx
// limits the time.
func (e *Engine) replicate(ctx context.Context, up ha.Upstream, within time.Duration) (*pgconn.PgConn, error) {
	cfg, err := e.remoteConfig(up, usualDatabase, applicationName) // physical replication ignores the database
	if err != nil {
		return nil, err
	}
	cfg.ConnectTimeout = within
	cfg.RuntimeParams["replication"] = "true"
	conn, err := pgconn.ConnectConfig(ctx, &cfg.Config)
	if hasCode(err, codeUndefinedObject) {
		forElders(cfg)
		conn, err = pgconn.ConnectConfig(ctx, &cfg.Config)
	}
	if err != nil {
		return nil, fmt.Errorf("upstream %s at %s: %w", up.Member, up.Address, e.adviceFor(err))
	}
	return conn, nil
}

// ask sends a replication command and returns its first row.
func ask(ctx context.Context, conn *pgconn.PgConn, command string) ([]string, error) {
	results, err := conn.Exec(ctx, command).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		if len(r.Rows) == 0 {
			continue
		}
		fields := make([]string, len(r.Rows[0]))
		for i, f := range r.Rows[0] {
			fields[i] = string(f)
		}
		return fields, nil
	}
	return nil, nil
}

// readLog queries an upstream's system identifier, WAL position and timeline history.
func (e *Engine) readLog(ctx context.Context, up ha.Upstream) (logOf, error) {
	conn, err := e.replicate(ctx, up, connectLimit)
	if err != nil {
		return logOf{}, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	fail := func(err error) (logOf, error) {
		return logOf{}, fmt.Errorf("upstream %s at %s: %w", up.Member, up.Address, err)
	}
	row, err := ask(ctx, conn, "IDENTIFY_SYSTEM")
	if err != nil {
		return fail(err)
	}
	if len(row) < 3 {
		return fail(errors.New("IDENTIFY_SYSTEM: no answer"))
	}
	tli, err := strconv.ParseUint(row[1], 10, 32)
	if err != nil {
		return fail(fmt.Errorf("IDENTIFY_SYSTEM: timeline %q", row[1]))
	}
	lsn, err := ha.ParseLSN(row[2])
	if err != nil {
		return fail(err)
	}
	log := logOf{SystemID: row[0], position: position{uint32(tli), lsn}}
	log.Major, _ = leadingInt(conn.ParameterStatus("server_version")) // 0 means unknown, which is harmless
	if tli == 1 {
		return log, nil // the first timeline has no history file
	}
	row, err = ask(ctx, conn, fmt.Sprintf("TIMELINE_HISTORY %d", tli))
	if err != nil {
		return fail(err)
	}
	if len(row) < 2 {
		return fail(errors.New("TIMELINE_HISTORY: no answer"))
	}
	log.Text = row[1]
	if log.History, err = parseHistory(log.Text); err != nil {
		return fail(err)
	}
	return log, nil
}
