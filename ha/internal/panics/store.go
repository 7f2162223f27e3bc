// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package panics

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/latest"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// rewatchDelay is the delay before a watch that has panicked is started again.
const rewatchDelay = time.Second

// Store returns a store whose methods fail with a [dcs.UnavailableError] instead of panicking. It is a
// [dcs.LeaseAger] or a [dcs.SpaceReporter] if inner is. A result of Store is returned unchanged.
func Store(inner dcs.Store, report Reporter) dcs.Store {
	if _, ok := inner.(interface{ recovers() }); ok {
		return inner
	}
	s := &store{inner, report}
	ager, ages := inner.(dcs.LeaseAger)
	reporter, measures := inner.(dcs.SpaceReporter)
	switch a, r := (leaseAger{s, ager}), (spaceReporter{s, reporter}); {
	case ages && measures:
		return struct {
			*store
			leaseAger
			spaceReporter
		}{s, a, r}
	case ages:
		return struct {
			*store
			leaseAger
		}{s, a}
	case measures:
		return struct {
			*store
			spaceReporter
		}{s, r}
	}
	return s
}

type store struct {
	inner  dcs.Store
	report Reporter
}

func (*store) recovers() {}

// request calls one method of the inner store.
func request[T any](s *store, op string, f func() (T, error)) (v T, err error) {
	if panicked := s.report.Run("the store", func() { v, err = f() }); panicked != nil {
		return v, &dcs.UnavailableError{Op: op, MayHave: true, Cause: panicked}
	}
	return v, err
}

// Load implements [dcs.Store].
func (s *store) Load(ctx context.Context, prefix string) (dcs.Snapshot, error) {
	return request(s, "load", func() (dcs.Snapshot, error) { return s.inner.Load(ctx, prefix) })
}

// Commit implements [dcs.Store].
func (s *store) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	return request(s, "commit", func() (dcs.Revision, error) { return s.inner.Commit(ctx, txn) })
}

// Grant implements [dcs.Store].
func (s *store) Grant(ctx context.Context, ttl time.Duration) (dcs.LeaseID, error) {
	return request(s, "grant", func() (dcs.LeaseID, error) { return s.inner.Grant(ctx, ttl) })
}

// KeepAlive implements [dcs.Store].
func (s *store) KeepAlive(ctx context.Context, id dcs.LeaseID) error {
	_, err := request(s, "keepalive", func() (any, error) { return nil, s.inner.KeepAlive(ctx, id) })
	return err
}

// Revoke implements [dcs.Store].
func (s *store) Revoke(ctx context.Context, id dcs.LeaseID) error {
	_, err := request(s, "revoke", func() (any, error) { return nil, s.inner.Revoke(ctx, id) })
	return err
}

// Watch implements [dcs.Store]. After a panic it delivers the error, and retries until the watch starts.
func (s *store) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	start := func() (<-chan dcs.Update, error) {
		return request(s, "watch", func() (<-chan dcs.Update, error) { return s.inner.Watch(ctx, prefix), nil })
	}
	updates, err := start()
	if err == nil {
		return updates
	}
	out := make(chan dcs.Update, 1)
	go func() {
		defer close(out)
		for err != nil {
			latest.Send(out, dcs.Update{Err: err})
			if !wait.For(ctx, rewatchDelay) {
				return
			}
			updates, err = start()
		}
		for u := range updates {
			select {
			case out <- u:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

type leaseAger struct {
	of   *store
	ager dcs.LeaseAger
}

// LeaseAge implements [dcs.LeaseAger].
func (a leaseAger) LeaseAge(ctx context.Context, id dcs.LeaseID) (time.Duration, error) {
	return request(a.of, "leaseage", func() (time.Duration, error) { return a.ager.LeaseAge(ctx, id) })
}

type spaceReporter struct {
	of       *store
	reporter dcs.SpaceReporter
}

// Space implements [dcs.SpaceReporter].
func (r spaceReporter) Space(ctx context.Context) (dcs.Space, error) {
	return request(r.of, "space", func() (dcs.Space, error) { return r.reporter.Space(ctx) })
}
