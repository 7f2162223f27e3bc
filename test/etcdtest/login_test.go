// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// slowLogins counts the logins that a server receives, and delays them to simulate a loaded
// machine.
type slowLogins struct {
	delay          atomic.Int64
	total, running atomic.Int32
	overlapped     atomic.Bool
}

func (l *slowLogins) option(t *testing.T) etcdtest.Option {
	return func(cfg *embed.Config) {
		cfg.GRPCAdditionalServerOptions = []grpc.ServerOption{grpc.ChainUnaryInterceptor(
			func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
				if login, ok := req.(*pb.AuthenticateRequest); ok && login.GetName() == "m1" {
					l.total.Add(1)
					if l.running.Add(1) > 1 {
						l.overlapped.Store(true)
					}
					defer l.running.Add(-1)
					idle(t, time.Duration(l.delay.Load())) // etcd finishes hashing even if the client has disconnected
				}
				return next(ctx, req)
			})}
	}
}

func dial(t *testing.T, cfg etcd.Config) *etcd.Store {
	t.Helper()
	store, err := etcd.Dial(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return store
}

// retry repeats a request with a short timeout, as a manager does, until it succeeds.
func retry(ctx context.Context, request func(context.Context) error) error {
	for {
		short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		err := request(short)
		if err != nil {
			<-short.Done()
		}
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}

func loader(store *etcd.Store) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := store.Load(ctx, "")
		return err
	}
}

func TestOneSlowLoginServesAllRequests(t *testing.T) {
	longtest.Skip(t, "etcd is restarted and logins are slow")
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

func TestRejectedLoginsBackOff(t *testing.T) {
	t.Parallel()
	var logins slowLogins
	s := server(t, logins.option(t))
	withUsers(t, s)
	var password atomic.Value
	password.Store(etcd.Secret("outdated"))
	cfg := asM1(s)
	cfg.ReloadPassword = func() (etcd.Secret, error) { return password.Load().(etcd.Secret), nil }
	store := dial(t, cfg)
	const requests = 200
	for range requests {
		if _, err := store.Load(bounded(t, patience), ""); !errors.Is(err, dcs.ErrDenied) {
			t.Fatalf("with a wrong password: %v", err)
		}
	}
	if n := logins.total.Load(); n > 10 {
		t.Errorf("%d logins for %d requests", n, requests)
	}
	password.Store(cfg.Password)
	if err := retry(bounded(t, patience), loader(store)); err != nil {
		t.Errorf("after the password was corrected: %v", err)
	}
}

// TestTokenFromBeforeARestoreIsReplaced covers an etcd that has lost its data. Given an old token,
// such a server blocks until it reaches the raft index in that token.
func TestTokenFromBeforeARestoreIsReplaced(t *testing.T) {
	longtest.Skip(t, "requests time out for several seconds")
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

func TestOpenNeedsAccessToItsScopeOnly(t *testing.T) {
	t.Parallel()
	s := server(t)
	withUsers(t, s)
	cfg := asM1(s)
	cfg.Prefix, cfg.Scope = "", "c1/"
	put(t, open(t, cfg), "c1/a", "1")
	cfg.Scope = "c2/"
	if _, err := etcd.Open(bounded(t, patience), cfg); !errors.Is(err, dcs.ErrDenied) || !strings.Contains(fmt.Sprint(err), "permission denied") {
		t.Errorf("the scope of another user: %v", err)
	}
}
