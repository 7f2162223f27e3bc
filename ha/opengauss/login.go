// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// openGauss's login rules (auth.cpp, hba.cpp, postinit.cpp): The initial user can connect only over
// the Unix socket, 127.0.0.1 and ::1, and needs no password if the process belongs to the operating
// system user of the same name. Every other user needs a password and a rule in pg_hba.conf.
// openGauss's own tools may connect as the initial user from the server's machine or from any
// address in its replication channels. They need no password if the matching rule specifies trust.

// defaultUser is the user with which engines log in to each other over a network.
const defaultUser = "gausskit"

// user returns the user with which this engine logs in to other members.
func (in *instance) user() string {
	switch {
	case in.cfg.Password == "":
		return in.dir.UserName
	case in.cfg.User != "":
		return in.cfg.User
	case isLoopback(in.cfg.Host):
		return in.dir.UserName
	}
	return defaultUser
}

// password returns the password to log in with.
func (c *Config) password() Secret {
	if c.ChoosePassword != nil {
		return c.ChoosePassword("")
	}
	return c.Password
}

// isLoopback reports whether openGauss treats a client address as local (hba.cpp: IsLoopBackAddr).
// The rest of 127.0.0.0/8, apart from 127.0.0.1, does not count as local.
func isLoopback(host string) bool { return host == "127.0.0.1" || host == "::1" }

// ConnString returns a connection string for connecting to this member's server as the database
// user that the engines use. The string omits the password; see Config.User.
func (e *Engine) ConnString(database string) string {
	host := e.cfg.RunDir
	if e.cfg.Password != "" {
		host = e.cfg.Host
	}
	return connString(host, e.cfg.Port, e.user(), database)
}

func connString(host string, port int, user, database string) string {
	return fmt.Sprintf("%s port=%d %s %s sslmode=prefer", pgformat.Pair("host", host), port, pgformat.Pair("user", user), pgformat.Pair("dbname", database))
}

// loginConfig returns the configuration for a login with Config.Password.
func (in *instance) loginConfig(host string, port int, user string) (*pgconn.Config, error) {
	text := connString(host, port, user, "postgres")
	if params := in.cfg.tlsParams(); len(params) > 0 && host != in.cfg.RunDir {
		text += " " + params.String()
	}
	cfg, err := engine.ParseConfig(text, false)
	if err != nil {
		return nil, fmt.Errorf("opengauss: %w", err)
	}
	cfg.Password, cfg.RuntimeParams = string(in.cfg.password()), sessionParams(applicationName)
	if err := gausspgx.Configure(&cfg.Config, gausspgx.Options{}); err != nil {
		return nil, err
	}
	return &cfg.Config, nil
}

// logins lists the ways to log in to one server, in order of preference. A way that the server
// has refused is tried last from then on. One that was unreachable, as while the server starts, keeps its place.
type logins struct {
	ways   []*pgconn.Config
	right  atomic.Int32
	choose func(rejected Secret) Secret // Config.ChoosePassword
}

// ownLogins returns the ways to log in to this member's server. The first is the Unix socket as the
// operating system user, who is the initial user of a database created by Init. If the initial user
// is different, the engine logs in as Config.User over the socket, or else over TCP.
//
// The engine uses the Unix socket of the replication port. Sessions on that socket get dedicated
// threads, so they do not queue behind clients in the thread pool. Over TCP that port admits only
// openGauss's tools.
func (in *instance) ownLogins() (*logins, error) {
	l := &logins{choose: in.cfg.ChoosePassword}
	add := func(host, user string) error {
		port := in.cfg.Port
		if host == in.cfg.RunDir {
			port++
		}
		cfg, err := in.loginConfig(host, port, user)
		l.ways = append(l.ways, cfg)
		return err
	}
	if err := add(in.cfg.RunDir, in.dir.UserName); err != nil {
		return nil, err
	}
	l.ways[0].DialFunc = in.dialSocket
	if in.cfg.Password == "" {
		return l, nil
	}
	if in.user() != in.dir.UserName {
		if err := add(in.cfg.RunDir, in.user()); err != nil {
			return nil, err
		}
		l.ways[1].DialFunc = in.dialSocket
	}
	return l, add(in.cfg.Host, in.user())
}

// connect calls the open function with each login configuration in turn. It stops when a login
// succeeds or is rejected for a reason other than authentication.
func (l *logins) connect(ctx context.Context, open func(context.Context, *pgconn.Config) (*pgconn.PgConn, error)) (*pgconn.PgConn, error) {
	var why error
	first := int(l.right.Load())
	preferred := first
	for i := range l.ways {
		n := (first + i) % len(l.ways)
		cfg := l.ways[n].Copy()
		if l.choose != nil {
			cfg.Password = string(l.choose(""))
		}
		conn, err := open(ctx, cfg)
		if l.choose != nil && errors.Is(err, gausspgx.ErrWrongPassword) && n > 0 { // the first way needs no password
			l.choose(Secret(cfg.Password))
		}
		if err == nil {
			l.right.Store(int32(preferred))
			return conn, nil
		}
		var dial *net.OpError
		refused := refusesUser(err)
		if refused && n == preferred {
			preferred = (n + 1) % len(l.ways)
		}
		if why == nil || refused {
			why = err
		}
		if ctx.Err() != nil || !refused && !(errors.As(err, &dial) && dial.Op == "dial") {
			return nil, err
		}
	}
	return nil, why
}

// refusesUser reports whether err is an authentication failure.
func refusesUser(err error) bool {
	return sqlstate.Is(err, "28000", "28P01") || errors.Is(err, gausspgx.ErrNoPassword) || errors.Is(err, gausspgx.ErrDowngrade)
}

// peerLogin returns the configuration for logging in to another member. The source address is
// Config.Host, which that member's pg_hba.conf allows. If Config.Host is not a local address, as in
// some containers, the operating system chooses the source address.
func (pc *peerClient) peerLogin(p Peer) (*pgconn.Config, error) {
	cfg, err := pc.loginConfig(p.Host, p.Port, pc.user())
	if err != nil {
		return nil, err
	}
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return dialFrom(ctx, pc.cfg.Host, network, address)
	}
	return cfg, nil
}

func dialFrom(ctx context.Context, host, network, address string) (net.Conn, error) {
	var d net.Dialer
	from, err := netip.ParseAddr(host)
	if to, terr := netip.ParseAddrPort(address); err == nil && terr == nil && from.Is4() == to.Addr().Is4() {
		local := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}
		if conn, err := local.DialContext(ctx, network, address); !errors.Is(err, syscall.EADDRNOTAVAIL) {
			return conn, err
		}
	}
	return d.DialContext(ctx, network, address)
}

// sessionParams returns the settings that the engine's statements depend on. User-defined functions
// must not shadow the server's, and timeouts meant for users must not cancel the statements.
func sessionParams(name string) map[string]string {
	return map[string]string{"application_name": name, "search_path": "pg_catalog", "statement_timeout": "0"}
}

// askDatabase runs statements in a new session with one of this server's databases.
func (l *logins) askDatabase(ctx context.Context, database, sql string) ([][]Row, error) {
	conn, err := l.connect(ctx, func(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
		cfg.Database = database
		return pgconn.ConnectConfig(ctx, cfg)
	})
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	return ask(ctx, conn, sql)
}
