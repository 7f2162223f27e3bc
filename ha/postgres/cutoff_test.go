// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// host is a member with its manager. It can be cut off from the store and the other members while
// clients still reach it.
type host struct {
	*member
	node  *ha.Node
	store *testkit.Severed
	way   *way // the proxy through which the other members connect
	run   func()
}

// hostStore is a host's connection to the store. Requests get no response while the host is cut
// off.
type hostStore struct{ *testkit.Severed }

func (s hostStore) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	heard := make(chan dcs.Update)
	go func() {
		defer close(heard)
		for u := range s.Severed.Watch(ctx, prefix) {
			if s.Off.Load() {
				continue
			}
			select {
			case heard <- u:
			case <-ctx.Done():
			}
		}
	}()
	return heard
}

// hostEngine wraps an engine so that it cannot query other members while its host is cut off.
type hostEngine struct {
	*postgres.Engine
	off *atomic.Bool
}

func (e hostEngine) AskPeer(ctx context.Context, up ha.Upstream) error {
	if e.off.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	return e.Engine.AskPeer(ctx, up)
}

// patient returns settings for a test that is not about a timeout. The lease outlasts a stall of a busy machine, and the
// managers still react quickly.
func patient(d ha.Durability) ha.Settings {
	return ha.Settings{TTL: 10 * time.Second, Heartbeat: 600 * time.Millisecond, Durability: d}
}

// newHosts starts a cluster of three, applies changes to each configuration, and waits until it is
// healthy.
func newHosts(ctx context.Context, t *testing.T, change func(*ha.Config)) (hosts map[ha.MemberID]*host, admin *ha.Admin) {
	t.Helper()
	needPostgres(t)
	base, store := tempDir(t), memory.New()
	hosts = map[ha.MemberID]*host{}
	synchronous := false
	for _, id := range []ha.MemberID{"m1", "m2", "m3"} {
		h := &host{member: newCopy(t, base, id), store: &testkit.Severed{Store: store}}
		h.way = newWay(t, h.Upstream().Address, 0)
		h.run = func() {
			t.Helper()
			cfg := ha.Config{
				Cluster: "c1", Name: id, Address: h.way.address, Engine: hostEngine{h.engine, &h.store.Off}, Store: hostStore{h.store}, Logger: logger(),
				Settings: patient(ha.Durability{K: 1}),
			}
			change(&cfg)
			synchronous = cfg.Settings.Durability.K > 0
			node, err := ha.Start(ctx, cfg)
			testkit.Must(t, err)
			h.node = node
			t.Cleanup(func() {
				h.store.Off.Store(false)
				end, cancel := context.WithTimeout(context.Background(), limit)
				defer cancel()
				if err := node.Close(end); err != nil {
					t.Error(err)
				}
			})
		}
		h.run()
		hosts[id] = h
	}
	admin = ha.NewAdmin(store, "c1", "test")
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		streams := 0
		for i := range s.Members {
			if s.Members[i].Alive && s.Members[i].Status.Streaming {
				streams++
			}
		}
		return s.Writable && streams == 2 && (!synchronous || len(s.Rules) == 1 && len(s.Rules[0].Members) == 2)
	})
	return hosts, admin
}
