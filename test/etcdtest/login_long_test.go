// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

func TestOneSlowLoginServesAllRequests(t *testing.T) {
	t.Parallel()
	var logins slowLogins
	s := server(t, logins.option(t))
	withUsers(t, s)
	store := dial(t, asM1(s))
	id := grant(t, store, time.Minute)
	updates := store.Watch(t.Context(), "")
	s.Stop() // invalidates the server's tokens
	logins.total.Store(0)
	logins.delay.Store(int64(time.Second))
	if err := s.Restart(bounded(t, patience)); err != nil {
		t.Fatal(err)
	}
	ctx := bounded(t, patience)
	var requests sync.WaitGroup
	for _, request := range []func(context.Context) error{
		loader(store), loader(store), loader(store), func(ctx context.Context) error { return store.KeepAlive(ctx, id) },
	} {
		requests.Go(func() {
			if err := retry(ctx, request); err != nil {
				t.Errorf("a request with a timeout shorter than a login never succeeded: %v", err)
			}
		})
	}
	requests.Wait()
	put(t, store, "a", "1")
	untilValue(t, updates, "a", "1")
	// The client may mistake the restart for a request that hangs on a stale token, which causes
	// one extra login.
	if n := logins.total.Load(); n > 2 || logins.overlapped.Load() {
		t.Errorf("%d logins, overlapping: %v", n, logins.overlapped.Load())
	}
}

// TestTokenFromBeforeARestoreIsReplaced covers an etcd that has lost its data. Given an old token,
// such a server blocks until it reaches the raft index in that token.
func TestTokenFromBeforeARestoreIsReplaced(t *testing.T) {
	t.Parallel()
	var first embed.Config
	s := server(t, func(cfg *embed.Config) { first = *cfg })
	c := client(t, s)
	for range 200 {
		if _, err := c.Put(bounded(t, patience), "x", ""); err != nil {
			t.Fatal(err)
		}
	}
	withUsers(t, s)
	store := dial(t, asM1(s))
	load(t, store, "")
	s.Stop()
	withUsers(t, server(t, func(cfg *embed.Config) {
		cfg.ListenClientUrls, cfg.AdvertiseClientUrls = first.ListenClientUrls, first.AdvertiseClientUrls
	}))
	if err := retry(bounded(t, patience), loader(store)); err != nil {
		t.Error(err)
	}
}
