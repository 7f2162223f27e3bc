// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgsql contains code shared by the PostgreSQL and openGauss drivers. It manages
// connections and logins, handles synchronous_standby_names, and runs programs on the database
// hosts.
package pgsql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// ApplicationName identifies the drivers' sessions on a server.
const ApplicationName = "gausskit:monitor"

// maxAge limits how long a connection is reused. An open session does not show whether the server
// still accepts new connections, and it delays a smart shutdown.
const maxAge = 5 * time.Minute

// Pool keeps one idle connection for each address.
type Pool struct {
	Credentials topology.Credentials
	// Configure adapts the configuration of a new connection; it may be nil.
	Configure func(*pgconn.Config) error
	// Classify maps a login error to a failure reason, or returns "" if it does not recognize the
	// error. It is needed for the authentication methods that Configure adds, and may be nil.
	Classify func(error) topology.Failure
	// NoPassword is the error with which those methods report a missing password; it may be nil.
	NoPassword error
	// Backoff doubles the retry delay after each rejected password. Set it for servers that lock an
	// account after repeated failures.
	Backoff bool

	mu       sync.Mutex
	idle     map[string]*Conn
	busy     map[string]int // number of open connections that are in use and may return to idle
	rejected map[string]rejection
	swept    time.Time
	closed   bool
}

type rejection struct {
	password string
	err      error
	at       time.Time
	pause    time.Duration
}

// Read calls read with a pooled connection. If that connection has been closed by the server, it
// tries again with a new one. Errors are classified for [topology.FailureOf].
func (p *Pool) Read(ctx context.Context, address string, read func(*Conn) error) error {
	if conn := p.take(address); conn != nil {
		if err := p.use(address, conn, read); err == nil || ctx.Err() != nil {
			return err
		}
	}
	conn, pooled, err := p.connectOrTake(ctx, address)
	if err != nil {
		return err
	}
	if !pooled {
		p.count(address, 1)
	}
	return p.use(address, conn, read)
}

// Session returns a connection for an operation, and a function that releases it. The connection is
// a new one, unless the server has no free connection slot. In that case the operation shares the
// connection of the probes, so that a server which looks healthy can also be changed.
func (p *Pool) Session(ctx context.Context, address string) (conn *Conn, release func(), err error) {
	conn, pooled, err := p.connectOrTake(ctx, address)
	if err != nil {
		return nil, nil, err
	} else if !pooled {
		return conn, conn.Close, nil
	}
	return conn, func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = p.use(address, conn, func(c *Conn) error { return c.Exec(ctx, "SELECT pg_advisory_unlock_all()") }) // an error closes the connection
	}, nil
}

// connectOrTake opens a connection. If the server has no free slot, it waits for the pool's own.
func (p *Pool) connectOrTake(ctx context.Context, address string) (conn *Conn, pooled bool, err error) {
	conn, err = p.Connect(ctx, address)
	if _, full := errors.AsType[serverFull](err); !full {
		return conn, false, err
	}
	_ = Poll(ctx, "a connection", func() (bool, error) { // after a timeout, the server's refusal is the better message
		busy := p.count(address, 0)
		if conn == nil {
			conn = p.take(address)
		}
		return conn != nil || busy == 0, nil
	})
	if conn == nil {
		return nil, false, err
	}
	return conn, true, nil
}

// serverFull is a server's refusal for lack of connection slots.
type serverFull struct{ error }

// count adds delta to the number of busy connections, and returns the result.
func (p *Pool) count(address string, delta int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.countLocked(address, delta)
}

func (p *Pool) countLocked(address string, delta int) int {
	n := p.busy[address] + delta
	delete(p.busy, address)
	if n != 0 {
		if p.busy == nil {
			p.busy = map[string]int{}
		}
		p.busy[address] = n
	}
	return n
}

// use calls read with a busy connection, and then makes the connection idle or closes it.
func (p *Pool) use(address string, conn *Conn, read func(*Conn) error) error {
	err := read(conn)
	if err != nil || !p.put(address, conn) {
		conn.Close()
	}
	p.count(address, -1)
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok {
		return &topology.ProbeError{Failure: topology.Unavailable, Err: errors.New(pg.Message)}
	}
	return err
}

func (p *Pool) take(address string) *Conn {
	p.mu.Lock()
	var expired []*Conn
	if time.Since(p.swept) > maxAge/10 {
		p.swept = time.Now()
		for key, conn := range p.idle {
			if time.Since(conn.opened) > maxAge {
				expired = append(expired, conn)
				delete(p.idle, key)
			}
		}
	}
	conn := p.idle[address]
	delete(p.idle, address)
	if conn != nil {
		p.countLocked(address, 1)
	}
	p.mu.Unlock()
	for _, conn := range expired {
		conn.Close()
	}
	return conn
}

func (p *Pool) put(address string, conn *Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.idle[address] != nil {
		return false
	}
	if p.idle == nil {
		p.idle = map[string]*Conn{}
	}
	p.idle[address] = conn
	return true
}

// Close closes the idle connections. Those in use are closed when they are returned.
func (p *Pool) Close() error {
	p.mu.Lock()
	idle := p.idle
	p.idle, p.closed = nil, true
	p.mu.Unlock()
	for _, conn := range idle {
		conn.Close()
	}
	return nil
}

// Config returns the configuration for an address, with the user and the password filled in.
// Everything else, such as TLS, comes from libpq's environment variables.
func (p *Pool) Config(address string) (*pgconn.Config, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	params := pgformat.Conninfo{"host": host, "port": port, "application_name": ApplicationName, "target_session_attrs": "any"}
	if p.Credentials.User != "" {
		params["user"] = p.Credentials.User
	}
	if os.Getenv("PGDATABASE") == "" {
		params["dbname"] = "postgres"
	}
	cfg, err := pgconn.ParseConfig(params.String())
	if err != nil {
		return nil, fmt.Errorf("invalid PG* environment variables: %w", errors.Unwrap(err))
	}
	switch {
	case p.Credentials.Password != "":
		cfg.Password = p.Credentials.Password
	case os.Getenv("PGPASSWORD") == "" && os.Getenv("PGSERVICE") == "":
		cfg.Password, err = filePassword(host, port, cfg.Database, cfg.User)
	}
	// Restrict search_path so that other users cannot override the functions called by this
	// privileged session.
	cfg.RuntimeParams["search_path"] = "pg_catalog"
	return cfg, err
}

// Connect opens a connection that the caller closes.
func (p *Pool) Connect(ctx context.Context, address string) (*Conn, error) {
	return p.ConnectTo(ctx, address, "")
}

// RefusesLogin reports whether a server has rejected a login, or has no free connection slot.
func RefusesLogin(err error) bool {
	_, full := errors.AsType[serverFull](err)
	return full || topology.FailureOf(err) == topology.Denied
}

// ConnectTo is like Connect for the given database, or for the default one if the name is empty.
func (p *Pool) ConnectTo(ctx context.Context, address, database string) (*Conn, error) {
	cfg, err := p.Config(address)
	if err == nil && database != "" {
		cfg.Database = database
	}
	if err == nil && p.Configure != nil {
		err = p.Configure(cfg)
	}
	if err != nil {
		return nil, &topology.ProbeError{Failure: topology.Denied, Err: err}
	}
	p.mu.Lock()
	last := p.rejected[address]
	p.mu.Unlock()
	if last.password != cfg.Password {
		last = rejection{}
	}
	if time.Since(last.at) < last.pause {
		return nil, last.err
	}

	var seen attempt
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return seen.dial(ctx, address) }
	pg, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		err = p.explain(ctx, err, cfg, &seen)
		if topology.FailureOf(err) == topology.Denied && strings.TrimSpace(cfg.Password) != cfg.Password {
			err = fmt.Errorf("%w; spaces around a password count as part of it", err)
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		delete(p.rejected, address)
		return &Conn{pg: pg, opened: time.Now()}, nil
	}
	if p.Backoff && topology.FailureOf(err) == topology.Denied {
		if p.rejected == nil {
			p.rejected = map[string]rejection{}
		}
		p.rejected[address] = rejection{cfg.Password, err, time.Now(), max(2*last.pause, 5*time.Second)}
	}
	return nil, err
}

// explain classifies a pgx connection error and shortens its message, which would otherwise list
// every attempt with and without TLS.
func (p *Pool) explain(ctx context.Context, err error, cfg *pgconn.Config, seen *attempt) error {
	pg, answered := errors.AsType[*pgconn.PgError](err)
	failure, cause := topology.Unavailable, lastCause(err)
	if answered {
		cause = errors.New(pg.Message)
	}
	switch {
	case seen.foreign.Load():
		failure, cause = topology.Foreign, errors.New("the service does not speak PostgreSQL's protocol")
	case p.Classify != nil && p.Classify(err) != "":
		failure, cause = p.Classify(err), lastCause(err)
		if _, text, ok := strings.Cut(cause.Error(), "gausspgx: "); ok {
			cause = errors.New(text)
		}
	case answered && (strings.HasPrefix(pg.Code, "28") || pg.Code == "3D000" || pg.Code == "42501"):
		failure = topology.Denied
	case answered && pg.Code == "53300":
		cause = serverFull{cause}
	case answered:
	case seen.dialError != nil:
		return seen.dialError
	case ctx.Err() != nil || !seen.answered.Load():
		failure = topology.Unreachable
	}
	wantsPassword := errors.Is(err, p.NoPassword) || (answered && strings.Contains(pg.Message, "password"))
	if failure == topology.Denied && cfg.Password == "" && wantsPassword {
		cause = fmt.Errorf("no password for user %s: PGPASSWORD is not set, and no line of %s matches %s:%d:%s:%[1]s",
			cfg.User, passwordFile(), cfg.Host, cfg.Port, cfg.Database)
	}
	return &topology.ProbeError{Failure: failure, Err: cause}
}

func lastCause(err error) error {
	for inner := err; inner != nil; inner = errors.Unwrap(inner) {
		if joined, ok := inner.(interface{ Unwrap() []error }); ok {
			all := joined.Unwrap()
			if last := errors.Unwrap(all[len(all)-1]); last != nil {
				return last
			}
			break
		}
	}
	return err
}

// attempt records whether one login attempt reached the server, and how the server responded.
type attempt struct {
	dialError         error
	answered, foreign atomic.Bool
}

func (a *attempt) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := topology.Dial(ctx, address)
	if err != nil {
		if !a.answered.Load() { // a later dial is a fallback or a cancel request
			a.dialError = err
		}
		return nil, err
	}
	return &watchedConn{Conn: conn, attempt: a}, nil
}

type watchedConn struct {
	net.Conn
	attempt *attempt
	checked atomic.Bool
}

// Read checks that the first bytes are an answer to a TLS request or to a startup message.
func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.checked.Swap(true) {
		c.attempt.answered.Store(true)
		tls := (b[0] == 'S' || b[0] == 'N') && n == 1
		startup := (b[0] == 'R' || b[0] == 'v') && (n == 1 || b[1] == 0)
		directTLS := b[0] == 0x16
		if !tls && !startup && !directTLS && b[0] != 'E' {
			c.attempt.foreign.Store(true)
			return 0, errors.New("unexpected greeting from the server")
		}
	}
	return n, err
}
