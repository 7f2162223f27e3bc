// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestCallsStopWhenCanceled calls every method while the network is frozen. Each call must return
// when its context expires, and must report correctly whether its outcome is uncertain.
func TestCallsStopWhenCanceled(t *testing.T) {
	longtest.Timed(t)
	t.Parallel()
	p, store := proxied(t, server(t))
	id := grant(t, store, time.Minute)
	p.Freeze()
	for name, call := range calls(store, id) {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		began := time.Now()
		err := call(ctx)
		cancel()
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("%s took %v after its context ended", name, took)
		}
		if !errors.Is(err, dcs.ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: %v, want ErrUnavailable and context.DeadlineExceeded", name, err)
		}
		if want := name != "load"; dcs.Uncertain(err) != want {
			t.Errorf("%s: uncertain: %v, want %v: %v", name, !want, want, err)
		}
	}
}

func TestUnreachableStoreIsAClearError(t *testing.T) {
	longtest.Timed(t)
	t.Parallel()
	s := server(t)
	s.Stop()
	began := time.Now()
	_, err := etcd.Open(t.Context(), etcd.Config{Endpoints: s.Endpoints(), DialTimeout: 300 * time.Millisecond})
	if !errors.Is(err, dcs.ErrUnavailable) || dcs.Uncertain(err) {
		t.Errorf("Open: %v, want a certain ErrUnavailable", err)
	}
	if time.Since(began) > 10*time.Second {
		t.Errorf("Open took %v", time.Since(began))
	}
	for _, want := range []string{s.Addr(), "connection refused"} {
		if err == nil || !contains(err, want) {
			t.Errorf("error %q lacks %q", err, want)
		}
	}
}

// TestHealedConnectionComesBackSoon checks the reconnect backoff. With its defaults, gRPC would
// wait up to two minutes after a long outage.
func TestHealedConnectionComesBackSoon(t *testing.T) {
	longtest.Timed(t)
	t.Parallel()
	p, store := proxied(t, server(t))
	updates := store.Watch(t.Context(), "")
	until(t, updates, "the first snapshot", func(u dcs.Update) bool { return u.Err == nil })
	p.Cut()
	for range 4 { // long enough for the backoff to grow
		untilError(t, updates)
	}
	p.Heal()
	began := time.Now()
	until(t, updates, "a snapshot", func(u dcs.Update) bool { return u.Err == nil })
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("came back after %v", took)
	}
}
