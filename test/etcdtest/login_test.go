// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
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
