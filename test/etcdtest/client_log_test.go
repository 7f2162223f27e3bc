// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// TestClientLibraryIsQuiet verifies that the client library's warnings are logged once while etcd
// is unreachable, and never when a program cancels its requests and closes its store cleanly.
func TestClientLibraryIsQuiet(t *testing.T) {
	p, err := etcdtest.NewProxy(server(t).Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	core, logs := observer.New(zapcore.WarnLevel)
	store, err := etcd.Dial(etcd.Config{Endpoints: []string{"http://" + p.Addr()}, Logger: zap.New(core), DialTimeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(bounded(t, patience))
	defer cancel()
	busy := func(ctx context.Context) {
		for range 8 {
			short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
			_, _ = store.Load(short, "x")
			cancel()
		}
	}
	updates := store.Watch(ctx, "x")
	<-updates
	p.Cut()
	for logs.Len() == 0 && ctx.Err() == nil { // until the library notices the outage
		busy(ctx)
	}
	busy(ctx)
	if n := len(logs.TakeAll()); n != 1 {
		t.Errorf("%d warnings while etcd is unreachable, want 1", n)
	}
	p.Heal()
	for _, err := store.Load(ctx, "x"); err != nil; _, err = store.Load(ctx, "x") {
		if ctx.Err() != nil {
			t.Fatal(err)
		}
	}
	logs.TakeAll()
	p.HoldAnswers()
	var requests sync.WaitGroup
	requests.Go(func() { _, _ = store.Load(ctx, "x") })
	requests.Go(func() { _, _ = store.Load(context.WithoutCancel(ctx), "x") })
	idle(t, 100*time.Millisecond)
	cancel()
	if err := store.Close(); err != nil {
		t.Error(err)
	}
	requests.Wait()
	for _, e := range logs.TakeAll() {
		t.Errorf("an orderly stop: %s %v", e.Message, e.ContextMap())
	}
}
