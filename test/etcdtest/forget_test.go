// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/hatest"
)

// unlisted wraps a store to hide its ability to list names.
type unlisted struct{ dcs.Store }

// TestNamesListsExistingClusters verifies that listing names with one request per name gives the
// same result as reading all keys.
func TestNamesListsExistingClusters(t *testing.T) {
	s := server(t)
	for _, prefix := range []string{"", "/gk"} {
		store, ctx := open(t, etcd.Config{Endpoints: s.Endpoints(), Prefix: prefix}), bounded(t, patience)
		for _, key := range []string{"a", "a/b/c", "a/b", "a-b", "a-b/c", "a0", "b/", "\xff/x", "\xff\xff", "/", "z/1", "z/2"} {
			if _, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte("x")}}}); err != nil {
				t.Fatal(err)
			}
		}
		for _, below := range []string{"", "a", "a/", "a/b/", "z/", "no/", "\xff"} {
			got, err := dcs.Names(ctx, store, below)
			want, err2 := dcs.Names(ctx, unlisted{store}, below)
			if err != nil || err2 != nil || !slices.Equal(got, want) || below == "" && len(got) < 8 {
				t.Errorf("%q below %q: %q, %v; want %q, %v", below, prefix, got, err, want, err2)
			}
		}
	}
}

// TestForgetAClusterInEtcd forgets a cluster whose history does not fit into one etcd transaction,
// while other clusters share the same etcd.
func TestForgetAClusterInEtcd(t *testing.T) {
	s, ctx := server(t), bounded(t, patience)
	all := open(t, etcd.Config{Endpoints: s.Endpoints()})
	store := open(t, etcd.Config{Endpoints: s.Endpoints(), Prefix: "/gk"})
	other := open(t, etcd.Config{Endpoints: s.Endpoints(), Prefix: "/gk2"})
	for _, x := range []dcs.Store{store, other} {
		for _, cluster := range []string{"orders", "orders-2"} {
			fillHistory(ctx, t, x, cluster)
		}
	}
	server := hatest.NewServers().Server("m1")
	n, err := ha.Start(ctx, ha.Config{Cluster: "orders", Name: "m1", Address: server.Address(), Engine: server, Store: store})
	if err != nil {
		t.Fatal(err)
	}
	admin := ha.NewAdmin(store, "orders", "me")
	_, err = admin.AwaitPrimary(ctx)
	if refused := admin.Forget(ctx, "orders"); err != nil || !errors.Is(refused, ha.ErrRefused) {
		t.Errorf("%v, and of a cluster that lives: %v", err, refused)
	}
	if err := n.Close(ctx); err != nil {
		t.Fatal(err)
	}
	if err := admin.Forget(ctx, "orders"); err != nil {
		t.Fatal(err)
	}
	left, err := all.Load(ctx, "")
	if err != nil || len(left.Entries) != 3*256 || slices.ContainsFunc(left.Entries, func(e dcs.Entry) bool { return strings.HasPrefix(e.Key, "/gk/orders/") }) {
		t.Errorf("%d records are left, %v", len(left.Entries), err)
	}
	for x, want := range map[dcs.Store]string{store: "[orders-2]", other: "[orders orders-2]"} {
		if names, err := ha.Clusters(ctx, x); err != nil || fmt.Sprint(names) != want {
			t.Errorf("clusters %q, %v; want %s", names, err, want)
		}
	}
}

func fillHistory(ctx context.Context, t *testing.T, store dcs.Store, cluster string) {
	t.Helper()
	for begin := 0; begin < 256; begin += 64 {
		var txn dcs.Txn
		for i := range 64 {
			txn.Then = append(txn.Then, dcs.Op{Key: fmt.Sprintf("%s%03d", ha.KeysOf(cluster).History(), begin+i), Value: []byte("{}")})
		}
		if _, err := store.Commit(ctx, txn); err != nil {
			t.Fatal(err)
		}
	}
}
