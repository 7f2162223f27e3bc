// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package mysql is the topology driver for MySQL 5.7 and later, and for MariaDB.
//
// It reads asynchronous and semi-synchronous replication, and recognizes Group Replication and
// Galera. It changes only servers that use GTIDs and belong to no group.
// All operations use SQL, except for starting a server and rebuilding one without the clone plugin.
// docs/monitor/mysql.md lists the required privileges and settings.
package mysql

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// Config configures a [Driver]. The zero value takes the login from the option files.
type Config struct {
	// Credentials is the driver's login. Empty fields come from the option files, then from
	// MYSQL_PWD and the name of the operating system user.
	Credentials topology.Credentials
	// Replication is the login that a former primary uses for its new source. Existing replicas keep
	// their current login. The default is the driver's login.
	Replication topology.Credentials
	// OptionFiles replaces the default files: /etc/my.cnf, /etc/mysql/my.cnf and ~/.my.cnf. The
	// files are read for each new connection, and also provide the TLS options.
	OptionFiles []string
	// TLS configures TLS for the driver's login, unless the option files do.
	TLS TLS
	// Queries fill in each member's labels.
	Queries Queries
	// Hosts runs StartCommand and RebuildCommand on a member's host, with the member's address in
	// GAUSSKIT_MEMBER. BinDir is not used.
	Hosts topology.Hosts
	// StartCommand starts the server on its host, for example {"sudo", "systemctl", "start", "mysql"}.
	// If StartCommand is not set, Start is unsupported.
	StartCommand []string
	// RebuildCommand replaces a member's data with a copy of the server at GAUSSKIT_DONOR. It leaves the
	// server running, with the GTID position of the copy. If RebuildCommand is not set, Rebuild uses
	// MySQL's clone plugin.
	RebuildCommand []string
}

// Driver implements [topology.Lifecycle], [topology.Reconnector], [topology.Guard] and
// [topology.Salvager].
type Driver struct {
	config Config
	probes sync.WaitGroup

	mu      sync.Mutex
	servers map[string]*server // by address; nil after Close
	swept   time.Time
}

var (
	_ topology.Lifecycle   = (*Driver)(nil)
	_ topology.Reconnector = (*Driver)(nil)
	_ topology.Guard       = (*Driver)(nil)
	_ topology.Salvager    = (*Driver)(nil)
)

// server is what the driver keeps about an address between calls.
type server struct {
	idle  []*session
	used  time.Time
	facts slowFacts

	labels     topology.Labels
	labelsRead time.Time
	// cancelProbe cancels the current probe, which may keep running after its caller returns. It is
	// nil if no probe is running.
	cancelProbe context.CancelFunc
}

const (
	maxIdleSessions = 2
	// fullPatience is how long to wait for a session on a server whose connections are exhausted.
	fullPatience = 300 * time.Millisecond
	// idleTimeout is how long sessions stay open after their address was last probed.
	idleTimeout = 5 * time.Minute
)

// New returns a driver. It does not connect.
func New(config Config) *Driver {
	return &Driver{config: config, servers: map[string]*server{}}
}

// Kinds returns MySQL and MariaDB.
func (d *Driver) Kinds() []topology.Kind { return []topology.Kind{topology.MySQL, topology.MariaDB} }

// Close closes the idle sessions and ends the background probes. Operations close their own sessions.
func (d *Driver) Close() error {
	d.mu.Lock()
	servers := d.servers
	d.servers = nil
	d.mu.Unlock()
	for _, s := range servers {
		closeAll(s.idle)
		if s.cancelProbe != nil {
			s.cancelProbe()
		}
	}
	d.probes.Wait()
	return nil
}

func closeAll(sessions []*session) {
	for _, s := range sessions {
		s.close()
	}
}

// withServer calls f under the driver's lock, unless the driver is closed.
func (d *Driver) withServer(address string, f func(*server)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.servers == nil {
		return
	}
	if d.servers[address] == nil {
		d.servers[address] = &server{}
	}
	d.servers[address].used = time.Now()
	f(d.servers[address])
}

// use calls f with a session. If an idle session turns out to be dead, f is retried with a new
// session, so f must be idempotent.
func (d *Driver) use(ctx context.Context, address string, f func(*session) error) error {
	for {
		s, reused, err := d.acquire(ctx, address)
		if err != nil {
			return err
		}
		err = f(s)
		// A session keeps the global privileges that it started with, so a GRANT takes effect only in a
		// new session.
		broken := s.broken || isDenied(err)
		s.broken = broken || (s.denied && time.Since(s.opened) > slowFactsTTL)
		d.release(s)
		if !reused || !broken || ctx.Err() != nil {
			return err
		}
	}
}

// acquire returns an idle or a new session. If the server has no connection left, it waits briefly for
// another call to release one.
func (d *Driver) acquire(ctx context.Context, address string) (s *session, reused bool, err error) {
	deadline := time.Now().Add(fullPatience)
	interrupted := poll(ctx, func() (bool, error) {
		d.withServer(address, func(srv *server) {
			if n := len(srv.idle); n > 0 {
				s, srv.idle = srv.idle[n-1], srv.idle[:n-1]
			}
		})
		if reused = s != nil; reused {
			err = nil
		} else if err == nil || time.Now().After(deadline) { // further attempts would only add to the server's load
			s, err = d.connect(ctx, address)
			return code(err) != codeTooManyConnections || time.Now().After(deadline), nil
		}
		return reused, nil
	})
	return s, reused, cmp.Or(err, interrupted)
}

// release keeps a session for later calls or closes it.
func (d *Driver) release(s *session) {
	unused := []*session{s}
	d.withServer(s.address, func(srv *server) {
		if !s.broken && len(srv.idle) < maxIdleSessions {
			srv.idle, unused = append(srv.idle, s), nil
		}
		if time.Since(d.swept) < idleTimeout {
			return
		}
		d.swept = time.Now()
		for address, other := range d.servers {
			if time.Since(other.used) > idleTimeout {
				unused = append(unused, other.idle...)
				delete(d.servers, address)
			}
		}
	})
	closeAll(unused)
}
