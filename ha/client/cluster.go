// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/route"
)

// Defaults of [Options].
const (
	DefaultWait  = 30 * time.Second
	DefaultTable = "gausskit_commits"
)

// Options configures a [Cluster]. The zero value is valid.
type Options struct {
	// Managers are the HTTP addresses of the managers, in the order of the hosts in the connection
	// string; see [route.Member]. The default is port 8008 on each host.
	Managers []string
	// ManagerTLS configures https connections to the managers.
	ManagerTLS *tls.Config
	// MaxLag is the largest acceptable lag in bytes. [Cluster.Standbys] skips standbys that are
	// further behind or are not streaming. 0 means no limit.
	MaxLag uint64
	// ReadFromPrimary lets [Cluster.Standbys] use the primary while no standby qualifies.
	ReadFromPrimary bool
	// Wait limits how long a new connection waits for a suitable member. It also limits how long
	// [Cluster.InTx] retries, waits for COMMIT, and tries to determine the outcome of a commit.
	Wait time.Duration
	// TCPTimeout is described at [route.Config].
	TCPTimeout time.Duration
	// Table is the table for the tokens of [Cluster.InTx], optionally with its schema. It is created
	// on first use.
	Table pgx.Identifier
	// MaxAttempts limits how often one call of [Cluster.InTx] runs its function. 0 means that only
	// Wait limits the attempts.
	MaxAttempts int
	// OnRetry, if set, is called before [Cluster.InTx] tries to run its function again. It receives the
	// call's context, the number of the next attempt (2 for the first retry), and the error of the
	// previous one. Concurrent calls of InTx call it concurrently.
	OnRetry func(ctx context.Context, attempt int, cause error)
}

// Cluster holds the connection pools for one database. It is safe for concurrent use.
type Cluster struct {
	router            *route.Router
	primary, standbys *pgxpool.Pool
	wait              time.Duration
	maxAttempts       int
	onRetry           func(context.Context, int, error)
	members           []route.Member
	mismatch          atomic.Pointer[mismatch] // set while the reported primary is known to be a standby
	tokens            *tokens
	admission         admission
	close             func()
}

// Open creates the pools for a connection string that lists the hosts of all members. It does not
// wait for a connection. The string is parsed by [gausspgx.ParsePoolConfig]. Use [Options].TCPTimeout
// instead of libpq's keepalives parameters, which are rejected.
func Open(connString string, opts Options) (*Cluster, error) {
	cfg, err := gausspgx.ParsePoolConfig(connString)
	if err != nil {
		return nil, fmt.Errorf("client: open: %w", err)
	}
	return OpenConfig(cfg, opts)
}

// OpenConfig is like [Open] for a parsed configuration. Both pools use the pool sizes and hooks of
// cfg, with two exceptions. ValidateConnect (target_session_attrs) is ignored because the managers
// report the roles. LookupFunc is ignored because host names are passed directly to DialFunc.
func OpenConfig(cfg *pgxpool.Config, opts Options) (*Cluster, error) {
	if cfg == nil || cfg.ConnConfig == nil || cfg.ConnConfig.BuildFrontend == nil {
		return nil, errors.New("client: open: the configuration must come from pgxpool.ParseConfig or gausspgx.ParsePoolConfig")
	}
	members, err := opts.members(&cfg.ConnConfig.Config)
	if err != nil {
		return nil, fmt.Errorf("client: open: %w", err)
	}
	c := &Cluster{wait: cmp.Or(opts.Wait, DefaultWait), maxAttempts: opts.MaxAttempts, onRetry: opts.OnRetry, members: members}
	c.router, err = route.New(route.Config{
		Members: members, TLS: opts.ManagerTLS, MaxLag: opts.MaxLag, ReadFromPrimary: opts.ReadFromPrimary, TCPTimeout: opts.TCPTimeout,
		Drain: c.admission.drain,
	})
	if err != nil {
		return nil, fmt.Errorf("client: open: %w", err)
	}
	if c.primary, err = c.newPool(cfg, route.Write); err == nil {
		if c.standbys, err = c.newPool(cfg, route.Read); err != nil {
			c.primary.Close()
		}
	}
	if err != nil {
		c.router.Close()
		return nil, fmt.Errorf("client: open: %w", err)
	}
	c.tokens = newTokens(c.primary, opts.Table, c.wait)
	c.close = sync.OnceFunc(func() {
		c.tokens.close()
		c.primary.Close()
		c.standbys.Close()
		c.router.Close()
	})
	return c, nil
}

// members validates the options, and pairs the hosts of a configuration with their managers.
func (o *Options) members(cfg *pgconn.Config) (members []route.Member, err error) {
	for _, host := range hosts(cfg) {
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network != "tcp" {
			return nil, fmt.Errorf("host %s is a Unix socket; list the host names of all members in the connection string", host.Host)
		}
		if m := (route.Member{Address: address(host)}); !slices.Contains(members, m) {
			members = append(members, m)
		}
	}
	if o.Wait < 0 {
		err = fmt.Errorf("option Wait: %v is negative", o.Wait)
	}
	if o.MaxAttempts < 0 {
		err = errors.Join(err, fmt.Errorf("option MaxAttempts: %d is negative", o.MaxAttempts))
	}
	// pgx would send these libpq options to the server, which rejects every connection.
	for _, name := range []string{"keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count"} {
		if _, found := cfg.RuntimeParams[name]; found {
			err = errors.Join(err, fmt.Errorf("connection parameter %s is specific to libpq; remove it, and use Options.TCPTimeout instead", name))
		}
	}
	if len(o.Managers) != 0 && len(o.Managers) != len(members) {
		return nil, errors.Join(err, fmt.Errorf("option Managers: got %d addresses for %d hosts", len(o.Managers), len(members)))
	}
	for i, manager := range o.Managers {
		members[i].Manager = manager
	}
	return members, err
}

// hosts returns one entry for each connection attempt that pgx would make with cfg. With
// sslmode=prefer, each host has two entries: one with TLS and one without.
func hosts(cfg *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: cfg.Host, Port: cfg.Port, TLSConfig: cfg.TLSConfig}}, cfg.Fallbacks...)
}

func address(host *pgconn.FallbackConfig) string {
	return net.JoinHostPort(host.Host, strconv.Itoa(int(host.Port)))
}

// Primary returns the pool for the primary. For database/sql, pass it to pgx's stdlib.OpenDBFromPool.
//
// During a planned change, open transactions can finish, unless they acquire a second connection. A connection
// that stays acquired, as for LISTEN, is closed with the server. In a failover, statements in progress fail with
// an error that matches [route.ErrMoved]. They may have committed, and database/sql does not repeat them.
// In both cases, new statements wait for the new primary.
//
// If the reported primary is a standby, as when [Options].Managers is in the wrong order, new connections fail.
func (c *Cluster) Primary() *pgxpool.Pool { return c.primary }

// Standbys returns the pool for reads. Its connections are spread over the standbys that qualify.
// A standby may not have replayed the caller's latest commit yet; see [Cluster.AcquireCaughtUp].
func (c *Cluster) Standbys() *pgxpool.Pool { return c.standbys }

// Status returns the current primary and standbys, or the reason why there is no primary.
func (c *Cluster) Status() route.Status {
	s := c.router.Status()
	if m := c.mismatch.Load(); m != nil && m.target.Current() && m.target.Address == s.Primary {
		s.Primary, s.Problem = "", m.err.Error()
	}
	return s
}

// Close closes both pools. It waits until all acquired connections have been released.
func (c *Cluster) Close() { c.close() }

// acquire returns a connection to the primary. It waits for a primary before it uses the pool,
// because the pool would report only that the context ended, without the reason.
func (c *Cluster) acquire(ctx context.Context) (*pgxpool.Conn, error) {
	waiting, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	if _, err := c.router.Await(waiting, route.Write); err != nil {
		return nil, err
	}
	return c.primary.Acquire(ctx)
}
