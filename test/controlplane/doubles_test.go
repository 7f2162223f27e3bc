// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controlplane_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"

	"example.com/controlplane"
	"github.com/gausskit/gausskit/dss/dsstest"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/sdr/omsite"
	"github.com/gausskit/gausskit/sdr/omsite/omsitetest"
)

func TestStreamingFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controlplane.Failover(t, start(t, hatest.NewServers(), ha.Durability{K: 1, Quorum: true}, "m1", "m2", "m3"))
	})
}

func TestMinorityProcedure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controlplane.MinorityProcedure(t, start(t, hatest.NewGroup("m1", "m2", "m3"), ha.Durability{}, "m1", "m2", "m3"))
	})
}

func TestWriteInDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controlplane.WriteInDoubt(t, start(t, hatest.NewGroup("m1", "m2", "m3"), ha.Durability{}, "m1", "m2", "m3"))
	})
}

func TestPoolFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controlplane.Failover(t, start(t, hatest.NewPool("m1", "m2"), ha.Durability{}, "m1", "m2"))
	})
}

func TestFileAccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := dsstest.NewServer("data")
		client, err := server.Open(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		controlplane.FileAccess(t, client, server.Kill, server.Restart)
		if err := client.Close(); err != nil { // reports files that are still open
			t.Error(err)
		}
	})
}

func TestSiteSwitchover(t *testing.T) {
	for _, options := range []omsitetest.Options{{}, {HasCM: true}, {HasCM: true, SharedStorage: true}} {
		t.Run(fmt.Sprintf("%+v", options), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pair := omsitetest.NewPair(options)
				controlplane.SiteSwitchover(t, site(t, pair, omsitetest.North), site(t, pair, omsitetest.South))
			})
		})
	}
}

// start runs a manager for each server until the end of the test.
func start(t *testing.T, servers *hatest.Servers, durability ha.Durability, names ...ha.MemberID) controlplane.Cluster {
	store, nodes := memory.New(), map[ha.MemberID]*ha.Node{}
	c := controlplane.Cluster{Admin: ha.NewAdmin(store, "orders", "test"), Members: len(names)}
	c.Boot = func(name ha.MemberID) {
		servers.Server(name).PowerOn()
		cfg := servers.Server(name).Config("orders", store)
		cfg.Settings.Durability = durability
		node, err := ha.Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		nodes[name] = node
	}
	c.PowerOff = func(name ha.MemberID) {
		servers.Server(name).PowerOff()
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		_ = nodes[name].Close(cancelled) // reports the cancellation
	}
	primary := func() (*hatest.Server, error) {
		for _, name := range names {
			if server := servers.Server(name); server.Writable() {
				return server, nil
			}
		}
		return nil, errors.New("no server accepts writes")
	}
	c.Table.Insert = func(ctx context.Context, row int64) error {
		server, err := primary()
		if err != nil {
			return err
		}
		return server.Write(ctx, fmt.Sprint(row))
	}
	c.Table.Rows = func(context.Context) ([]int64, error) {
		server, err := primary()
		if err != nil {
			return nil, err
		}
		return numbers(server.Rows())
	}
	t.Cleanup(func() {
		for name := range nodes {
			c.PowerOff(name)
		}
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, name := range names {
		c.Boot(name)
	}
	return c
}

func site(t *testing.T, pair *omsitetest.Pair, name string) controlplane.Site {
	s, err := omsite.New(pair.Config(name))
	if err != nil {
		t.Fatal(err)
	}
	return controlplane.Site{Site: s, Table: controlplane.Table{
		Insert: func(_ context.Context, row int64) error { return pair.Write(name, fmt.Sprint(row)) },
		Rows:   func(context.Context) ([]int64, error) { return numbers(pair.Rows(name)) },
	}}
}

func numbers(rows []string) (all []int64, err error) {
	for _, row := range rows {
		n, err := strconv.ParseInt(row, 10, 64)
		if err != nil {
			return nil, err
		}
		all = append(all, n)
	}
	return all, nil
}
