// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package exchange

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	storeTimeout  = 10 * time.Second // of one request to the store
	revokeTimeout = 2 * time.Second  // the lease also expires by itself
)

// ErrExpired is the cause with which [Renewing] cancels its work.
var ErrExpired = errors.New("the lease of the request has expired, because the store was unreachable")

// Within runs work with a lease that lasts for ttl. It then cancels the context of work, and revokes the lease.
func Within(ctx context.Context, store dcs.Store, ttl time.Duration, work func(context.Context, dcs.LeaseID) error) error {
	granting, cancelGrant := context.WithTimeout(ctx, storeTimeout)
	defer cancelGrant()
	lease, err := store.Grant(granting, ttl)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTimeout)
		defer cancel()
		_ = store.Revoke(ctx, lease)
	}()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return work(ctx, lease)
}

// Renewing is like [Within], but the lease lasts as long as work does, and for ttl after the death of the process.
func Renewing(ctx context.Context, store dcs.Store, ttl time.Duration, work func(context.Context, dcs.LeaseID) error) error {
	return Within(ctx, store, ttl, func(ctx context.Context, lease dcs.LeaseID) error {
		renew := func(ctx context.Context) error {
			for wait.For(ctx, ttl/5) {
				renewal, cancel := context.WithTimeout(ctx, ttl/5)
				err := store.KeepAlive(renewal, lease)
				cancel()
				if errors.Is(err, dcs.ErrLeaseNotFound) {
					return ErrExpired
				}
			}
			return nil
		}
		return Guarded(ctx, renew, func(ctx context.Context) error { return work(ctx, lease) })
	})
}

// Guarded runs work beside a guard, and cancels it with the guard's error. The guard must return when its context is done.
func Guarded(ctx context.Context, guard, work func(context.Context) error) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	running.Go(func() {
		if err := guard(ctx); err != nil {
			cancel(err)
		}
	})
	return work(ctx)
}

// Put writes a value as JSON, if all conditions hold. The lease may be 0.
func Put(ctx context.Context, store dcs.Store, key string, lease dcs.LeaseID, value any, conditions ...dcs.Cond) (dcs.Revision, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return store.Commit(ctx, dcs.Txn{If: conditions, Then: []dcs.Op{{Key: key, Value: text, Lease: lease}}})
}

// Await passes the snapshots of a watch to done, until that returns true or an error. It skips those from before a revision, and
// outlasts an outage of the store. If ctx ends first, the error is its cause.
func Await(ctx context.Context, updates <-chan dcs.Update, since dcs.Revision, done func(dcs.Snapshot) (bool, error)) error {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case u, open := <-updates:
			switch {
			case !open && ctx.Err() == nil:
				return dcs.ErrClosed
			case errors.Is(u.Err, dcs.ErrWentBack) || errors.Is(u.Err, dcs.ErrClosed):
				return u.Err
			case !open || u.Err != nil || u.Snapshot.Revision < since:
				continue
			}
			if finished, err := done(u.Snapshot); finished || err != nil {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

// WhileUnchanged runs work, and cancels it when a key is no longer at a revision.
func WhileUnchanged(ctx context.Context, store dcs.Store, key string, revision dcs.Revision, work func(context.Context) error) error {
	watch := func(ctx context.Context) error {
		for u := range store.Watch(ctx, key) {
			if e, _ := u.Snapshot.Get(key); u.Err == nil && u.Snapshot.Revision >= revision && e.Modified != revision {
				return context.Canceled
			}
		}
		return nil
	}
	return Guarded(ctx, watch, work)
}

// Answer writes a value under the lease of a request. The key may be the request's own. The error is [dcs.ErrConflict] if
// the request has been replaced or has expired.
func Answer(ctx context.Context, store dcs.Store, request dcs.Entry, key string, value any) (dcs.Revision, error) {
	return Put(ctx, store, key, request.Lease, value, dcs.Cond{Key: request.Key, Modified: request.Modified})
}
