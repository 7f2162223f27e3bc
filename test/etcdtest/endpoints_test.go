// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// threeEndpoints returns proxies to one server, and their addresses.
func threeEndpoints(t *testing.T, s *etcdtest.Server) (proxies []*etcdtest.Proxy, endpoints []string) {
	for range 3 {
		p, err := etcdtest.NewProxy(s.Addr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		proxies, endpoints = append(proxies, p), append(endpoints, p.Addr())
	}
	return proxies, endpoints
}

// TestNoRequestWaitsForASilentEndpoint verifies that requests succeed on the first attempt even
// when an endpoint never responds.
func TestNoRequestWaitsForASilentEndpoint(t *testing.T) {
	t.Parallel()
	s := server(t)
	proxies, endpoints := threeEndpoints(t, s)
	store := open(t, etcd.Config{Endpoints: endpoints})
	updates, lease := store.Watch(t.Context(), ""), grant(t, direct(t, s), time.Hour)
	proxies[0].Freeze()
	if err := store.KeepAlive(bounded(t, 8*time.Second), lease); err != nil { // gRPC's own keepalive takes 12 s
		t.Fatal(err)
	}
	proxies[1].Freeze()
	if _, err := store.Load(bounded(t, 8*time.Second), ""); err != nil {
		t.Fatal(err)
	}
	for _, value := range []string{"1", "2", "3"} {
		put(t, store, "a", value)
		untilValue(t, updates, "a", value)
	}
}

func TestLoginUsesAWorkingEndpoint(t *testing.T) {
	t.Parallel()
	s := server(t)
	withUsers(t, s)
	cfg := asM1(s)
	proxies, endpoints := threeEndpoints(t, s)
	cfg.Endpoints, cfg.DialTimeout = endpoints, patience
	proxies[0].Freeze()
	proxies[1].Cut()
	put(t, open(t, cfg), "a", "1")
}

func TestCommitIsNotRepeatedOnAnotherEndpoint(t *testing.T) {
	t.Parallel()
	s := server(t)
	proxies, endpoints := threeEndpoints(t, s)
	proxies[1].Cut()
	proxies[2].Freeze()
	store, observer := open(t, etcd.Config{Endpoints: endpoints}), direct(t, s)
	before := put(t, store, "a", "1")
	proxies[0].HoldAnswers()
	result := make(chan error)
	go func() {
		_, err := store.Commit(bounded(t, patience), dcs.Txn{Then: []dcs.Op{{Key: "a", Value: []byte("2")}}})
		result <- err
	}()
	untilValue(t, observer.Watch(t.Context(), ""), "a", "2")
	proxies[2].Heal()
	if err := <-result; !dcs.Uncertain(err) {
		t.Errorf("got %v, want an uncertain outcome", err)
	}
	if after := load(t, store, "").Revision; after != before+1 {
		t.Errorf("the transaction ran %d times", after-before)
	}
}
