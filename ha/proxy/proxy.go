// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/slowstart"
)

// Defaults of [Config].
const (
	DefaultMaxConnections = 1000
	DefaultWait           = 30 * time.Second
)

// Config configures a [Proxy].
type Config struct {
	// Route lists the members, and selects the standbys for reads. Its Drain function, if set, replaces the
	// proxy's own, which closes idle sessions before a planned change.
	Route route.Config
	// MaxConnections limits the open and waiting connections, separately for writes and for reads.
	// Further connections are closed, unless they carry a cancel request.
	MaxConnections int
	// ReadAffinity sends all read connections of a client host to the same standby, instead of to each
	// standby in turn. Only then does an encrypted cancel request reliably reach its session.
	ReadAffinity bool
	// Wait is how long a new connection waits for a suitable member before it is closed.
	Wait time.Duration
	// Logger receives role changes and dropped connections. Nil disables logging.
	Logger *zap.Logger
}

// Proxy forwards connections. It is safe for concurrent use, and is a Prometheus collector.
type Proxy struct {
	cfg    Config
	router *route.Router
	drops  *zap.Logger // sampled, because clients can cause any number of drops
	ports  [2]port     // indexed by route.Purpose

	buffers bufferPool
	writers *sessionSet
}

// port is the state of the connections for one purpose.
type port struct {
	dialer *slowstart.Dialer
	// With sslmode=prefer, pgx reconnects if the server declines TLS. places has the arrival times of
	// such clients, so that the second connection does not queue behind all first ones.
	places chan time.Time

	placement           placement
	examined, encrypted atomic.Int64 // connections beyond the limit that may be cancel requests

	open, waiting                 atomic.Int64
	forwarded, rejected, timedOut atomic.Int64
	sent, received                atomic.Int64
}

// take increments a counter unless it has reached the limit.
func take(counter *atomic.Int64, limit int) bool {
	for n := counter.Load(); n < int64(limit); n = counter.Load() {
		if counter.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

// New returns a proxy that immediately starts tracking the roles of the cluster's members. Call
// Close when done with it.
func New(cfg Config) (*Proxy, error) {
	if cfg.MaxConnections < 0 || cfg.Wait < 0 {
		return nil, fmt.Errorf("proxy: the connection limit (%d) and the wait time (%v) must not be negative", cfg.MaxConnections, cfg.Wait)
	}
	cfg.MaxConnections, cfg.Wait = cmp.Or(cfg.MaxConnections, DefaultMaxConnections), cmp.Or(cfg.Wait, DefaultWait)
	log := cmp.Or(cfg.Logger, zap.NewNop())
	changed, primary := cfg.Route.Changed, ""
	cfg.Route.Changed = func(s route.Status) {
		switch s.Primary {
		case primary:
			log.Info("the set of standbys that serve reads has changed", zap.Strings("standbys", s.Standbys))
		case "":
			log.Info("holding new connections until there is a primary", zap.String("reason", s.Problem))
		default:
			log.Info("forwarding writes to "+s.Primary, zap.Uint64("term", s.Term), zap.Strings("standbys", s.Standbys))
		}
		primary = s.Primary
		if changed != nil {
			changed(s)
		}
	}
	writers := new(sessionSet)
	if cfg.Route.Drain == nil {
		cfg.Route.Drain = writers.drain
	}
	router, err := route.New(cfg.Route)
	if err != nil {
		return nil, err
	}
	sample := zap.WrapCore(func(c zapcore.Core) zapcore.Core { return zapcore.NewSamplerWithOptions(c, 10*time.Second, 1, 0) })
	p := &Proxy{cfg: cfg, router: router, writers: writers, drops: log.WithOptions(sample)}
	for i := range p.ports {
		p.ports[i].placement = placement{sessions: map[string]usage{}, pins: map[string]*pin{}}
		p.ports[i].dialer, p.ports[i].places = slowstart.New(router, route.Purpose(i)), make(chan time.Time, keptPlaces)
	}
	return p, nil
}

// Status returns the current primary and standbys, or the reason why there is no primary.
func (p *Proxy) Status() route.Status { return p.router.Status() }

// Close stops following the cluster, and closes all connections to servers.
func (p *Proxy) Close() { p.router.Close() }

// Serve forwards the connections that it accepts on l until ctx is done or l is closed. It closes l
// and those connections before it returns. The error is nil if ctx is done.
func (p *Proxy) Serve(ctx context.Context, l net.Listener, purpose route.Purpose) error {
	defer l.Close()
	if int(purpose) >= len(p.ports) {
		return fmt.Errorf("proxy: cannot serve %s: unknown purpose %d", l.Addr(), purpose)
	}
	var sessions sync.WaitGroup
	defer sessions.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })() // unblocks Accept
	for ctx.Err() == nil {
		client, err := l.Accept()
		switch {
		case err == nil:
			sessions.Go(func() { p.forward(ctx, client, purpose) })
		case ctx.Err() != nil:
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("proxy: cannot serve %s: %w", l.Addr(), err)
		default: // for example, the process has no free file descriptor
			p.drops.Error("cannot accept a connection", zap.Error(err))
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
	return nil
}

// forward serves one client until either side closes the connection.
func (p *Proxy) forward(ctx context.Context, client net.Conn, purpose route.Purpose) {
	defer client.Close()
	port := &p.ports[purpose]
	if !take(&port.open, p.cfg.MaxConnections) {
		if !p.admitCancel(ctx, client, purpose) {
			port.rejected.Add(1)
			p.drops.Warn("closed a new connection because the connection limit was reached", zap.Stringer("port", purpose), zap.Int("limit", p.cfg.MaxConnections))
		}
		return
	}
	defer port.open.Add(-1)
	first := awaitOpening(client)
	if first.cancels() {
		p.broadcast(ctx, purpose, first)
		return
	}
	port.waiting.Add(1)
	server, early, err := p.hold(ctx, client, purpose, first)
	port.waiting.Add(-1)
	if errors.Is(err, context.DeadlineExceeded) {
		port.timedOut.Add(1)
		p.drops.Warn("closed a connection that timed out waiting for a server", zap.Stringer("client", client.RemoteAddr()), zap.Error(err))
	}
	if err != nil {
		return
	}
	defer server.leave()
	port.forwarded.Add(1)
	if len(first) == 0 {
		server.login.Done()
	}
	cause := p.relay(ctx, client, server, append(first, early...), purpose)
	if cause == nil || errors.Is(cause, route.ErrClosed) {
		return
	}
	message := "closed a connection because the server does not respond"
	if errors.Is(cause, route.ErrMoved) {
		message = "closed a connection because the server no longer has its role"
	}
	p.drops.Warn(message, zap.Stringer("port", purpose), zap.String("server", server.address), zap.Stringer("client", client.RemoteAddr()), zap.Error(cause))
}
