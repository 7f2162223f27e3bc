// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// TestDialConnectsWhenItCan verifies that a manager that starts while etcd is unreachable still
// gets a usable store, with and without authentication.
func TestDialConnectsWhenItCan(t *testing.T) {
	for name, user := range map[string]string{"without a user": "", "with a user": "m1"} {
		t.Run(name, func(t *testing.T) {
			s := server(t)
			cfg := etcd.Config{Endpoints: s.Endpoints(), Prefix: "c1", DialTimeout: time.Second}
			if user != "" {
				withUsers(t, s)
				cfg.User, cfg.Password = user, "m1's password"
			}
			s.Stop()
			store, err := etcd.Dial(cfg)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := store.Close(); err != nil {
					t.Error(err)
				}
			})
			updates := store.Watch(t.Context(), "")
			away, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if _, err := store.Load(away, ""); !errors.Is(err, dcs.ErrUnavailable) || dcs.Uncertain(err) {
				t.Errorf("Load while etcd is unreachable = %v, want a definite ErrUnavailable", err)
			}
			if err := s.Restart(t.Context()); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			for _, err = store.Load(ctx, ""); err != nil && ctx.Err() == nil; _, err = store.Load(ctx, "") {
				idle(t, 50*time.Millisecond)
			}
			if err != nil {
				t.Fatalf("when etcd is back: %v", err)
			}
			for u := range updates {
				if u.Err == nil {
					break
				}
			}
		})
	}
}

func TestDialReportsPermanentErrors(t *testing.T) {
	if _, err := etcd.Dial(etcd.Config{Endpoints: []string{"etcd1.example"}}); !errors.Is(err, dcs.ErrInvalid) {
		t.Errorf("an address without a port: %v", err)
	}
	s := server(t)
	withUsers(t, s)
	store, err := etcd.Dial(etcd.Config{Endpoints: s.Endpoints(), User: "m1", Password: "another"})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for !errors.Is(err, dcs.ErrDenied) && ctx.Err() == nil {
		_, err = store.Load(ctx, "")
	}
	if !errors.Is(err, dcs.ErrDenied) {
		t.Errorf("a wrong password: %v", err)
	}
}
