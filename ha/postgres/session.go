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

// hangUp closes a session. There is nothing to do about a failure.
func hangUp(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx)
}

// with calls f with a session of its own.
func (e *Engine) with(ctx context.Context, f func(*pgx.Conn) error) error {
	conn, err := e.connect(ctx)
	if err != nil {
		return err
	}
	defer hangUp(conn)
	return f(conn)
}

// session is the connection with this member's server that is kept open. Each
// new one costs the server a process, most of all while roles change: then the
// machine is busy, and writes wait.
type session struct {
	sem       chan struct{} // held by who uses conn
	conn      *pgx.Conn
	way       detour                        // by which conn has come in
	pid       int                           // of the postmaster that conn belongs to
	streaming atomic.Bool                   // what the last observation saw
	alone     atomic.Pointer[time.Duration] // since when a standby does not stream, by the clock of Engine.replies
	seen      atomic.Pointer[seen]
	entry     atomic.Pointer[string] // why no other connection to the upstream can be made, see noteEntry
}

func newSession() *session { return &session{sem: make(chan struct{}, 1)} }

// aloneFor says for how long a standby has not been seen to stream.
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

// errNotUp: the server says of itself that it lets nobody in.
var errNotUp = errors.New("the server is starting or stopping")

// onSession calls f with the kept connection. It is opened anew when the server
// was started again or the connection broke; then f may be called twice, and must
// do no harm by that. Others wait for f, so it has to be quick. One that has not come
// in by the usual door is closed afterwards: it is in the way there.
func (e *Engine) onSession(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	if err := e.session.take(ctx); err != nil {
		return err
	}
	defer e.session.leave()
	return e.talk(ctx, srv, f)
}

// Limits of a question that nobody waits for any more, and of the connection for it.
const (
	questionLimit = observeLimit
	openLimit     = 4 * observeLimit
)

// inquire puts a question to the server over the kept connection, which outlasts ctx: see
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

// leave lets the next one use the connection.
func (s *session) leave() {
	if s.way.door != usualDoor {
		s.drop()
	}
	<-s.sem
}

// talk is onSession for who has taken the connection.
func (e *Engine) talk(ctx context.Context, srv server, f func(*pgx.Conn) error) error {
	s := e.session
	if s.conn != nil && (s.pid != srv.pid || s.conn.IsClosed()) {
		s.drop()
	}
	for kept := s.conn != nil; ; kept = false {
		if s.conn == nil {
			if file, err := e.readPidFile(); err == nil && file.PID == srv.pid && file.shut() {
				return errNotUp // it would fork a process to say so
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

// value asks one question with one text as its answer.
func (e *Engine) value(ctx context.Context, sql string, args ...any) (string, error) {
	var v string
	err := e.with(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, sql, args...).Scan(&v)
	})
	return v, err
}

// The error codes that we tell apart.
const (
	codeCannotConnectNow = "57P03"
	codeAdminShutdown    = "57P01"
	codeCrashShutdown    = "57P02"
	codeTooMany          = "53300" // no place for another session
	codeNoRight          = "28000" // the rules let nobody in, or the role may not log in
	codeWrongPassword    = "28P01" // or one that has expired
	codeNoPrivilege      = "42501" // the role may not replicate
	codeNoResources      = "53000" // no process for a session; the server itself gives none
	codeNoDatabase       = "3D000"
	codeNotInState       = "55000" // a database that lets nobody in, among others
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

// letsNobodyIn reports whether the server runs but is starting or stopping.
func letsNobodyIn(err error) bool {
	return errors.Is(err, errNotUp) || hasCode(err, codeCannotConnectNow)
}

// replicate opens a replication connection to another member's server. With a within of 0
// ctx alone says how long that may take.
func (e *Engine) replicate(ctx context.Context, up ha.Upstream, within time.Duration) (*pgconn.PgConn, error) {
	cfg, err := e.remoteConfig(up, usualDatabase, applicationName) // which replication does not enter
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

// readLog asks an upstream for its WAL: system identifier, position, history.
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
	log.Major, _ = leadingInt(conn.ParameterStatus("server_version")) // 0: it does not matter much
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
