// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	// A server stops only after all sessions have exited, which takes seconds for hundreds of them. A large
	// pool therefore closes most connections beforehand, and its callers share the others.
	sharedConns   = 12
	keptConns     = sharedConns + closers + 4
	closers       = 8
	shrinkTimeout = 4 * time.Second
	// releaseTimeout limits the wait for acquired connections, because some are never released. The manager
	// keeps waiting for those with an open transaction.
	releaseTimeout = 250 * time.Millisecond
)

// admission controls the callers of the primary's pool during a planned change. It is the pool's tracer, because
// no other hook runs before a connection is chosen.
type admission struct {
	tracer pgx.QueryTracer // the application's tracer, or nil

	pool    atomic.Pointer[pgxpool.Pool]
	sharing atomic.Pointer[sharing]         // nil unless the pool has shrunk for a change
	hold    atomic.Pointer[context.Context] // of the last change that has held transactions
	logins  atomic.Int64                    // in progress
}

// newPool creates the pool. Its connections get the application's tracer.
func (a *admission) newPool(cfg *pgxpool.Config) (*pgxpool.Pool, error) {
	beforeConnect, prepare := cfg.BeforeConnect, cfg.PrepareConn
	a.tracer, cfg.ConnConfig.Tracer = cfg.ConnConfig.Tracer, a
	cfg.BeforeConnect = func(ctx context.Context, conn *pgx.ConnConfig) error {
		conn.Tracer = a.tracer
		if err := beforeConnect(ctx, conn); err != nil {
			return err
		}
		a.countLogin(&conn.Config)
		return nil
	}
	cfg.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		if hold := a.hold.Load(); hold != nil && (*hold).Err() == nil {
			return false, nil // the caller waits for a new connection
		}
		return prepare(ctx, conn)
	}
	pool, err := pgxpool.NewWithConfig(context.Background(), cfg)
	a.pool.Store(pool)
	return pool, err
}

// countLogin counts a login until it succeeds. pgx has no hook for a failure, so the count also expires.
func (a *admission) countLogin(cfg *pgconn.Config) {
	a.logins.Add(1)
	ended := sync.OnceFunc(func() { a.logins.Add(-1) })
	expiry, afterConnect := time.AfterFunc(time.Second, ended), cfg.AfterConnect
	cfg.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		defer expiry.Stop()
		defer ended()
		return afterConnect(ctx, conn)
	}
}

// TraceQueryStart implements [pgx.QueryTracer] for a connection that is opened with a copy of the pool's configuration.
func (a *admission) TraceQueryStart(ctx context.Context, conn *pgx.Conn, data pgx.TraceQueryStartData) context.Context {
	if a.tracer == nil {
		return ctx
	}
	return a.tracer.TraceQueryStart(ctx, conn, data)
}

// TraceQueryEnd implements [pgx.QueryTracer].
func (a *admission) TraceQueryEnd(ctx context.Context, conn *pgx.Conn, data pgx.TraceQueryEndData) {
	if a.tracer != nil {
		a.tracer.TraceQueryEnd(ctx, conn, data)
	}
}

// sharing is a period in which only as many callers are admitted as permits has room for.
type sharing struct {
	permits chan struct{}
	over    chan struct{}
}

func (s *sharing) leave() {
	if s != nil {
		<-s.permits
	}
}

// Context keys.
type (
	permitKey struct{} // the sharing whose permit the caller has
	closerKey struct{} // marks the calls of closeSurplus
)

// TraceAcquireStart implements [pgxpool.AcquireTracer].
func (a *admission) TraceAcquireStart(ctx context.Context, pool *pgxpool.Pool, data pgxpool.TraceAcquireStartData) context.Context {
	if t, ok := a.tracer.(pgxpool.AcquireTracer); ok {
		ctx = t.TraceAcquireStart(ctx, pool, data)
	}
	if s := a.sharing.Load(); s != nil && ctx.Value(closerKey{}) == nil {
		select {
		case s.permits <- struct{}{}:
			return context.WithValue(ctx, permitKey{}, s)
		case <-s.over:
		case <-ctx.Done():
		}
	}
	return ctx
}

// TraceAcquireEnd implements [pgxpool.AcquireTracer].
func (a *admission) TraceAcquireEnd(ctx context.Context, pool *pgxpool.Pool, data pgxpool.TraceAcquireEndData) {
	if s, _ := ctx.Value(permitKey{}).(*sharing); data.Conn != nil {
		sessionOf(data.Conn).permit = s
	} else {
		s.leave()
	}
	if t, ok := a.tracer.(pgxpool.AcquireTracer); ok {
		t.TraceAcquireEnd(ctx, pool, data)
	}
}

// TraceRelease implements [pgxpool.ReleaseTracer].
func (a *admission) TraceRelease(pool *pgxpool.Pool, data pgxpool.TraceReleaseData) {
	if t, ok := a.tracer.(pgxpool.ReleaseTracer); ok {
		t.TraceRelease(pool, data)
	}
	if s := sessionOf(data.Conn); s != nil {
		s.permit.leave()
		s.permit = nil
	}
}

// drain implements [route.Config].Drain.
func (a *admission) drain(ctx context.Context, d *route.Drain) {
	if pool := a.pool.Load(); pool != nil && pool.Stat().TotalConns() > keptConns && !d.Change.Hold {
		s := &sharing{make(chan struct{}, sharedConns), make(chan struct{})}
		a.sharing.Store(s)
		defer close(s.over)
		defer a.sharing.Store(nil)
		shrink(ctx, pool)
	}
	if !d.Prepared() {
		return
	}
	d.Block()
	a.hold.Store(&ctx)
	if pool := a.pool.Load(); pool != nil {
		soon := time.Now().Add(releaseTimeout)
		busy := func() bool {
			return a.logins.Load() > 0 || (pool.Stat().AcquiredConns() > 0 && time.Now().Before(soon))
		}
		for busy() && wait.For(ctx, time.Millisecond) {
		}
		pool.Reset()
	}
	d.Drained()
}

// shrink closes a few connections at a time, so that their exits leave processor time for the others.
func shrink(ctx context.Context, pool *pgxpool.Pool) {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, closerKey{}, true), shrinkTimeout)
	defer cancel()
	var all sync.WaitGroup
	defer all.Wait()
	for range closers {
		all.Go(func() { closeSurplus(ctx, pool) })
	}
}

func closeSurplus(ctx context.Context, pool *pgxpool.Pool) {
	for stat := pool.Stat(); stat.TotalConns() > keptConns && ctx.Err() == nil; stat = pool.Stat() {
		if stat.IdleConns() <= closers {
			wait.For(ctx, 2*time.Millisecond)
			continue
		}
		pooled, err := pool.Acquire(ctx)
		if err != nil {
			return
		}
		// The server closes its socket only when the session's process has exited.
		conn := pooled.Conn().PgConn()
		conn.Frontend().Send(&pgproto3.Terminate{})
		if conn.Conn().SetDeadline(time.Now().Add(time.Second)) == nil && conn.Frontend().Flush() == nil {
			_, _ = io.Copy(io.Discard, conn.Conn()) // any error ends the wait
		}
		_ = conn.Close(ctx) // the session has ended
		pooled.Release()
	}
}
