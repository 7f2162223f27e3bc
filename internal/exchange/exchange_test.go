// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package exchange_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/exchange"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const ttl = 15 * time.Second

func withStore(t *testing.T, test func(*testing.T, dcs.Store)) {
	synctest.Test(t, func(t *testing.T) {
		store := memory.New()
		defer store.Close()
		test(t, store)
	})
}

func entries(t *testing.T, store dcs.Store) []dcs.Entry {
	s, err := store.Load(t.Context(), "")
	testkit.Must(t, err)
	return s.Entries
}

func TestRequestAndAnswerEndWithTheCall(t *testing.T) {
	withStore(t, func(t *testing.T, store dcs.Store) {
		var request, answer dcs.Entry
		testkit.Must(t, exchange.Renewing(t.Context(), store, ttl, func(ctx context.Context, lease dcs.LeaseID) error {
			written, err := exchange.Put(ctx, store, "request", lease, "ping")
			testkit.Must(t, err)
			request = entries(t, store)[0]
			time.AfterFunc(4*ttl, func() {
				if _, err := exchange.Answer(ctx, store, request, "answer", "pong"); err != nil {
					t.Errorf("Answer() after four TTLs = %v, want success", err)
				}
			})
			return exchange.Await(ctx, store.Watch(ctx, "answer"), written, func(s dcs.Snapshot) (found bool, _ error) {
				answer, found = s.Get("answer")
				return found, nil
			})
		}))
		if left := entries(t, store); string(answer.Value) != `"pong"` || len(left) != 0 {
			t.Errorf("the answer is %s, and the store keeps %v; want pong and nothing", answer.Value, left)
		}
		if _, err := exchange.Answer(t.Context(), store, request, "answer", "late"); !errors.Is(err, dcs.ErrConflict) {
			t.Errorf("Answer() after the call = %v, want %v", err, dcs.ErrConflict)
		}
	})
}

func TestExpiredLeaseCancelsTheWork(t *testing.T) {
	withStore(t, func(t *testing.T, store dcs.Store) {
		err := exchange.Renewing(t.Context(), store, ttl, func(ctx context.Context, lease dcs.LeaseID) error {
			testkit.Must(t, store.Revoke(ctx, lease))
			wait.For(ctx, ttl)
			return context.Cause(ctx)
		})
		if !errors.Is(err, exchange.ErrExpired) {
			t.Errorf("Renewing() = %v, want %v", err, exchange.ErrExpired)
		}
	})
}

func TestWorkEndsWithItsRequest(t *testing.T) {
	withStore(t, func(t *testing.T, store dcs.Store) {
		testkit.Must(t, exchange.Within(t.Context(), store, ttl, func(ctx context.Context, lease dcs.LeaseID) error {
			began := time.Now()
			written, err := exchange.Put(ctx, store, "request", lease, "ping")
			testkit.Must(t, err)
			return exchange.WhileUnchanged(ctx, store, "request", written, func(ctx context.Context) error {
				wait.For(ctx, time.Hour)
				if took := time.Since(began); took < ttl || took > 2*ttl {
					t.Errorf("the work has ended after %v, want the TTL of %v", took, ttl)
				}
				return nil
			})
		}))
	})
}

func TestAwaitOutlastsOnlyAnOutage(t *testing.T) {
	current := dcs.Update{Snapshot: dcs.Snapshot{Revision: 5}}
	for name, c := range map[string]struct {
		updates []dcs.Update
		want    error
	}{
		"outage":       {[]dcs.Update{{Err: dcs.ErrUnavailable}, current}, nil},
		"old snapshot": {[]dcs.Update{{Snapshot: dcs.Snapshot{Revision: 4}}}, dcs.ErrClosed},
		"restored":     {[]dcs.Update{{Err: dcs.ErrWentBack}, current}, dcs.ErrWentBack},
		"closed":       {[]dcs.Update{{Err: dcs.ErrClosed}, current}, dcs.ErrClosed},
	} {
		updates := make(chan dcs.Update, len(c.updates))
		for _, u := range c.updates {
			updates <- u
		}
		close(updates)
		if err := exchange.Await(t.Context(), updates, 5, func(dcs.Snapshot) (bool, error) { return true, nil }); !errors.Is(err, c.want) {
			t.Errorf("%s: Await() = %v, want %v", name, err, c.want)
		}
	}
}
