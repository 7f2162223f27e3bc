// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine"
)

// Who may come in, and from where (auth.cpp, hba.cpp, postinit.cpp): the first user
// over the Unix socket, 127.0.0.1 and ::1 alone, there without a password when the
// process is of the operating system's user with the same name; every other user
// with a password, from where pg_hba.conf has a rule; openGauss's own tools as the
// first user, without a password where a rule says trust, from the server's own
// machine and the addresses in its channels.

// defaultUser is the engines' user where they log in to each other over a network.
const defaultUser = "gausskit"

// user is whom this engine logs in as at other members.
func (e *Engine) user() string {
	switch {
	case e.cfg.Password == "":
		return e.userName
	case e.cfg.User != "":
		return e.cfg.User
	case isLoopback(e.cfg.Host):
		return e.userName
	}
	return defaultUser
}

// isLoopback reports whether openGauss takes who comes from an address for somebody
// of its own machine (hba.cpp: IsLoopBackAddr). Others below 127.0.0.0 it does not.
func isLoopback(host string) bool { return host == "127.0.0.1" || host == "::1" }

// ConnString returns a connection string for this member's server as the
// engines' user, without its password; see Config.User.
func (e *Engine) ConnString(database string) string {
	host := e.cfg.RunDir
	if e.cfg.Password != "" {
		host = e.cfg.Host
	}
	return connString(host, e.cfg.Port, e.user(), database)
}

func connString(host string, port int, user, database string) string {
	quote := strings.NewReplacer("\\", "\\\\", "'", "\\'")
	return fmt.Sprintf("host='%s' port=%d user='%s' dbname='%s' sslmode=prefer", quote.Replace(host), port, quote.Replace(user), quote.Replace(database))
}

// loginConfig is how to log in somewhere as somebody, with Config.Password.
func (e *Engine) loginConfig(host string, port int, user string) (*pgconn.Config, error) {
	cfg, err := engine.ParseConfig(connString(host, port, user, "postgres"), false)
	if err != nil {
		return nil, fmt.Errorf("opengauss: %w", err)
	}
	cfg.Password, cfg.RuntimeParams = string(e.cfg.Password), sessionParams(applicationName)
	if err := gausspgx.Configure(&cfg.Config, gausspgx.Options{}); err != nil {
		return nil, err
	}
	return &cfg.Config, nil
}

// logins are the ways into one server, the best first. The one that was the right
// one is tried first the next time.
type logins struct {
	ways  []*pgconn.Config
	right atomic.Int32
}

// ownLogins are the ways into this member's server: over the Unix socket as the
// operating system's user, who is the first user of what Init makes. A database
// whose first user is another is entered as Config.User, over the socket, or over
// TCP where somebody else has started the server with another socket.
func (e *Engine) ownLogins() (*logins, error) {
	l := &logins{}
	add := func(host, user string) error {
		cfg, err := e.loginConfig(host, e.cfg.Port, user)
		l.ways = append(l.ways, cfg)
		return err
	}
	if err := add(e.cfg.RunDir, e.userName); err != nil {
		return nil, err
	}
	if uid := e.owner.UID; e.owner.Set {
		l.ways[0].DialFunc = func(ctx context.Context, _, path string) (net.Conn, error) { return dialAs(ctx, uid, path) }
	}
	if e.cfg.Password == "" {
		return l, nil
	}
	if e.user() != e.userName {
		if err := add(e.cfg.RunDir, e.user()); err != nil {
			return nil, err
		}
	}
	return l, add(e.cfg.Host, e.user())
}

// connect tries one way after the other until a server has let us in, or has
// refused us for another reason than who we are. open makes the session.
func (l *logins) connect(ctx context.Context, open func(context.Context, *pgconn.Config) (*pgconn.PgConn, error)) (*pgconn.PgConn, error) {
	var why error
	first := int(l.right.Load())
	for i := range l.ways {
		n := (first + i) % len(l.ways)
		conn, err := open(ctx, l.ways[n].Copy())
		if err == nil {
			l.right.Store(int32(n))
			return conn, nil
		}
		var dial *net.OpError
		refused := refusesUser(err)
		if why == nil || refused {
			why = err
		}
		if ctx.Err() != nil || !refused && !(errors.As(err, &dial) && dial.Op == "dial") {
			return nil, err
		}
	}
	return nil, why
}

// refusesUser reports whether a server has refused who we are.
func refusesUser(err error) bool {
	return hasCode(err, "28000", "28P01") || errors.Is(err, gausspgx.ErrNoPassword) || errors.Is(err, gausspgx.ErrDowngrade)
}

// peerLogin is how to log in to another member: from Config.Host, which its rules
// name. Where that is no address of this machine, as in some containers, the system
// chooses.
func (e *Engine) peerLogin(p Peer) (*pgconn.Config, error) {
	cfg, err := e.loginConfig(p.Host, p.Port, e.user())
	if err != nil {
		return nil, err
	}
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return dialFrom(ctx, e.cfg.Host, network, address)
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

// sessionParams are the settings that the statements of the engine's sessions depend
// on: no function that a user has made may stand for one of the server's, and no time
// limit that is meant for users ends them.
func sessionParams(name string) map[string]string {
	return map[string]string{"application_name": name, "search_path": "pg_catalog", "statement_timeout": "0"}
}
