// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Group controls the PgBouncers in front of one proxy. It is safe for concurrent use.
type Group struct {
	poolers     []*pooler
	log         *zap.Logger
	guard       io.Writer // see Guard
	unreachable atomic.Int64
}

// New returns a group for the admin consoles with the given connection strings. Their databases that connect
// to the address proxy take part. Guard receives the input for [Group.Guard].
func New(dsns []string, proxy string, guard io.Writer, log *zap.Logger) (*Group, error) {
	address, err := net.ResolveTCPAddr("tcp", proxy)
	if err != nil {
		return nil, fmt.Errorf("needs the address of the write port: %w", err)
	}
	g := &Group{log: log, guard: guard}
	for _, dsn := range dsns {
		c, err := newConsole(dsn)
		if err != nil {
			return nil, err
		}
		g.poolers = append(g.poolers, &pooler{console: c, proxy: address})
	}
	return g, nil
}

// Unreachable returns the number of admin consoles that the last check could not use.
func (g *Group) Unreachable() int { return int(g.unreachable.Load()) }

// Close ends the sessions.
func (g *Group) Close() {
	for _, p := range g.poolers {
		p.mu.Lock()
		p.console.close()
		p.mu.Unlock()
	}
}

// Watch checks the PgBouncers until ctx is done, and resumes what was left paused.
func (g *Group) Watch(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, p := range g.poolers {
		all.Go(func() { g.watch(ctx, p) })
	}
}

func (g *Group) watch(ctx context.Context, p *pooler) {
	const interval = 2 * time.Second
	log := g.log.With(zap.String("pgbouncer", p.console.address()))
	var reported []string
	for first, failed := true, false; first || wait.For(ctx, interval); first = false {
		databases, problems, err := p.check()
		switch {
		case err != nil && !failed:
			g.unreachable.Add(1)
			log.Warn("cannot use PgBouncer's admin console, so planned changes interrupt its clients; retrying", zap.Error(err))
		case err == nil && failed:
			g.unreachable.Add(-1)
			fallthrough
		case err == nil && first:
			log.Info("connected to PgBouncer's admin console", zap.Strings("databases", databases))
		}
		g.warn(p, without(problems, reported))
		failed, reported = err != nil, problems
	}
}

func (g *Group) warn(p *pooler, problems []string) {
	for _, problem := range problems {
		g.log.Warn("PgBouncer is not ready for planned changes: "+problem, zap.String("pgbouncer", p.console.address()))
	}
}

func (p *pooler) check() (databases, problems []string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.resume(); err != nil {
		return nil, nil, err
	}
	if err := p.checkProcess(); err != nil {
		return nil, nil, err
	}
	problems, err = p.advice()
	return p.ours, problems, err
}

// Drain implements [route.Config].Drain. A PgBouncer that fails is left out of the change.
func (g *Group) Drain(ctx context.Context, d *route.Drain) {
	for _, p := range g.poolers {
		p.mu.Lock()
		defer p.mu.Unlock()
	}
	ready := g.each(g.poolers, "prepare", func(p *pooler) error { return p.prepare(ctx) })
	if !d.Prepared() {
		return
	}
	began := time.Now()
	g.signal(pausedSignal)
	var heartbeat sync.WaitGroup
	heartbeat.Go(func() {
		for wait.For(ctx, guardTimeout/5) {
			g.signal(pausedSignal)
		}
	})
	soon, cancel := context.WithTimeout(ctx, d.Change.Timeout/2)
	defer cancel()
	paused := g.each(ready, "pause", func(p *pooler) error { return p.pause(soon) })
	d.Block()
	g.each(paused, "wait for the transactions of", func(p *pooler) error { return p.awaitNone(ctx, inTransaction) })
	d.Drained()
	heartbeat.Wait()
	for _, p := range paused {
		p.upgraded = d.Upgraded()
		g.warn(p, p.refillAdvice())
	}
	if resumed := g.each(ready, "resume", (*pooler).resume); len(resumed) == len(ready) {
		g.signal(resumedSignal)
	}
	if len(paused) > 0 {
		g.log.Info("paused PgBouncer for a planned change", zap.Duration("duration", time.Since(began)))
	}
}

// each calls f for all poolers at once, and returns those for which it succeeds.
func (g *Group) each(poolers []*pooler, operation string, f func(*pooler) error) []*pooler {
	succeeded := slices.Clone(poolers)
	var all sync.WaitGroup
	for i, p := range poolers {
		all.Go(func() {
			if err := f(p); err != nil {
				succeeded[i] = nil
				g.log.Warn("cannot "+operation+" PgBouncer", zap.String("pgbouncer", p.console.address()), zap.Error(err))
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(succeeded, func(p *pooler) bool { return p == nil })
}
