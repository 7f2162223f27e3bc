// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// startCluster returns a store of n healthy nodes that holds the key "k".
func startCluster(t *testing.T, n int) *cluster {
	c := newCluster(t, n)
	for i := range n {
		c.start(i)
	}
	c.healthy(n)
	c.put("k")
	return c
}

func TestConformance(t *testing.T) {
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n, " nodes"), func(t *testing.T) {
			c := startCluster(t, n)
			var stores atomic.Int32
			hatest.TestDCS(t, func(t testing.TB) dcs.Store {
				i := int(stores.Add(1))
				return c.open(t, c.configs[i%n].Name, fmt.Sprint("contract/", i))
			})
		})
	}
}

func TestNoStoreIsCreatedBesideAnUnreachableOne(t *testing.T) {
	c := startCluster(t, 3)
	before := c.healthy(3)
	c.kill(0, 1, 2)
	testkit.Must(t, errors.Join(os.RemoveAll(c.configs[0].Dir), os.RemoveAll(c.configs[1].Dir)))
	c.start(0, 1)
	c.await("m1 waits for m3", func(r *control.Report) bool { return strings.Contains(r.Node("m1").Problem, "waiting for m3") })
	c.start(2)
	r := c.await("m1 waits to join", func(r *control.Report) bool { return strings.Contains(r.Node("m1").Problem, "waiting to join") })
	if r.Node("m1").HasData || r.Node("m2").HasData || r.Newest().StoreID != before.Newest().StoreID {
		t.Errorf("report = %+v, want no data on m1 and m2, and the same store ID as before", r)
	}
}

func TestNodeRejoinsWithANewID(t *testing.T) {
	c := startCluster(t, 3)
	dir := c.configs[0].Dir
	for _, accident := range []struct {
		name string
		do   func()
	}{
		{"deleted while it runs", func() { testkit.Must(t, os.Rename(dir, dir+".gone")) }},
		{"damaged", func() {
			c.kill(0)
			testkit.Must(t, os.WriteFile(filepath.Join(dir, "etcd", "member", "snap", "db"), []byte(strings.Repeat("garbage", 10_000)), 0o600))
			c.start(0)
		}},
		{"restored", func() {
			c.kill(0)
			testkit.Must(t, os.CopyFS(dir+".backup", os.DirFS(dir)))
			c.start(0)
			now := c.healthy(3).Node("m1").Generation
			c.await("the others store the generation", func(r *control.Report) bool { return r.Node("m2").Members[0].Generation >= now })
			c.kill(0)
			testkit.Must(t, errors.Join(os.RemoveAll(dir), os.Rename(dir+".backup", dir)))
			c.start(0)
		}},
		{"removed", func() {
			if r := c.healthy(3); !errors.Is(c.client.Remove(t.Context(), r.Node(r.Leader).Peer, "m1"), control.ErrRefused) {
				t.Error("a running node was removed")
			}
			c.kill(0)
			c.retry(func(ctx context.Context) error { return c.client.Remove(ctx, c.leader(), "m1") })
			c.healthy(2)
			c.start(0)
		}},
	} {
		old := c.healthy(3).Member("m1").ID
		accident.do()
		c.await("a new ID after being "+accident.name, func(r *control.Report) bool { return r.Member("m1") != nil && r.Member("m1").ID != old })
		c.healthy(3)
		c.wantKeys("m1", "k")
	}
}

func (c *cluster) leader() control.Peer {
	r := c.await("a leader", func(r *control.Report) bool { return r.Leader != "" })
	return r.Node(r.Leader).Peer
}

func TestAtMostFiveVote(t *testing.T) {
	c := startCluster(t, 6)
	r := c.healthy(6)
	learner := slices.IndexFunc(r.Members, func(m control.Member) bool { return m.Learner })
	if r.Voters != 5 || learner < 0 {
		t.Fatalf("members = %+v, want 5 voters and a learner", r.Members)
	}
	c.wantKeys(r.Members[learner].Name, "k") // the learner's client connects to a voter instead
	voter := (learner + 1) % 6
	c.kill(voter)
	c.retry(func(ctx context.Context) error { return c.client.Remove(ctx, c.leader(), c.configs[voter].Name) })
	c.healthy(5)
}

func TestStoppingPreservesTheMajority(t *testing.T) {
	c := startCluster(t, 3)
	var both sync.WaitGroup
	for _, p := range c.processes[:2] {
		both.Go(func() { _ = p.Stop(t.Context()) })
	}
	both.Wait()
	c.await("one node stops", func(*control.Report) bool { return c.pid(0) == 0 || c.pid(1) == 0 })
	stopped := slices.Index([]int{c.pid(0), c.pid(1)}, 0)
	c.wantKeys("m3", "k")

	c.start(stopped)
	c.await("the other one stops", func(*control.Report) bool { return c.pid(1-stopped) == 0 })
	c.wantKeys("m3", "k")

	testkit.Must(t, errors.Join(c.processes[stopped].Stop(t.Context()), c.processes[2].Stop(t.Context())))
	c.await("all stop", func(*control.Report) bool { return c.pid(0)+c.pid(1)+c.pid(2) == 0 })
}

func TestNewSettingsRestartOneNodeAtATime(t *testing.T) {
	c := startCluster(t, 3)
	var old []int
	for i := range c.configs {
		old = append(old, c.pid(i))
		c.processes[i].Detach()
		c.configs[i].ElectionTimeout = time.Second
	}
	c.start(0, 1, 2)
	testkit.Await(t, patience, "the restart of all nodes", func() bool {
		now := []int{c.pid(0), c.pid(1), c.pid(2)}
		running := slices.DeleteFunc(slices.Clone(now), func(pid int) bool { return pid == 0 })
		if len(running) < 2 {
			t.Fatalf("the processes were %v, and are %v", old, now)
		}
		return len(running) == 3 && !slices.ContainsFunc(now, func(pid int) bool { return slices.Contains(old, pid) })
	})
	c.wantKeys("", "k")
}

func TestSecretAndAddressChange(t *testing.T) {
	c := startCluster(t, 3)
	before := c.healthy(3)
	ports, err := freeport.Take(1, 1, 2)
	testkit.Must(t, err)
	peers := slices.Clone(c.configs[0].Peers)
	peers[0].Port = ports[0]
	for i := range c.configs {
		c.processes[i].Detach()
		c.configs[i].Secret, c.configs[i].Peers = "the next secret of the test", peers
		c.start(i)
	}
	c.client, err = control.NewClient(c.configs[0])
	testkit.Must(t, err)
	c.await("the new address", func(r *control.Report) bool { return r.Member("m1") != nil && r.Member("m1").Port == ports[0] })
	if after := c.healthy(3); after.Member("m1").ID != before.Member("m1").ID {
		t.Errorf("m1 lost its ID: %+v", after.Members)
	}
	c.wantKeys("m1", "k")
}

// TestOneNodeMoves changes one address while the other nodes run. With another setting changed too, they have the
// old address until they restart, and may restart only if they can see the node that moved.
func TestOneNodeMoves(t *testing.T) {
	c := startCluster(t, 3)
	ports, err := freeport.Take(1, 1, 2)
	testkit.Must(t, err)
	peers := slices.Clone(c.configs[0].Peers)
	peers[0].Port = ports[0]
	c.kill(0)
	c.configs[0].Peers = peers
	c.start(0)
	c.await("three healthy nodes, as seen with the old addresses", func(r *control.Report) bool { return r.Healthy == 3 })
	for i := 1; i < len(c.configs); i++ {
		old := c.pid(i)
		c.processes[i].Detach()
		c.configs[i].Peers, c.configs[i].ElectionTimeout = peers, time.Second
		c.start(i)
		c.await("the restart of "+c.configs[i].Name, func(r *control.Report) bool { return c.pid(i) != old && r.Healthy == 3 })
	}
	c.wantKeys("m1", "k")
}

func TestAllNodesMove(t *testing.T) {
	c := startCluster(t, 3)
	ports, err := freeport.Take(3, 1, 2)
	testkit.Must(t, err)
	old := c.configs[0].Peers
	peers := slices.Clone(old)
	c.wantKeys("m1", "k")
	_, err = c.client.Snapshot(t.Context(), old[0]) // flushes the key to the file that the recovery reads
	testkit.Must(t, err)
	c.kill(0, 1, 2)
	for i := range peers {
		peers[i].Port, c.configs[i].Peers = ports[i], peers
	}
	c.client, err = control.NewClient(c.configs[0])
	testkit.Must(t, err)
	c.start(0, 1, 2)
	want := "m3 from " + old[2].ClientAddress() + " to " + peers[2].ClientAddress()
	c.await("the advice "+want, func(r *control.Report) bool { return strings.Contains(strings.Join(r.Problems, "\n"), want) })
	c.retry(func(context.Context) error { return c.client.Recover(t.Context(), peers[0], nil) })
	c.healthy(3)
	c.wantKeys("m3", "k")
}

func TestLeaderLeavesThePrimarysHost(t *testing.T) {
	c := startCluster(t, 3)
	name := c.leader().Name
	c.processes[slices.IndexFunc(c.configs, func(cfg control.Config) bool { return cfg.Name == name })].SetPrimary(true)
	c.await("another leader", func(r *control.Report) bool { return r.Leader != "" && r.Leader != name })
}

func TestClientLeavesAFrozenNode(t *testing.T) {
	c := startCluster(t, 3)
	store := c.open(t, "m1", "")
	c.putIn(store, "before")
	updates := store.Watch(t.Context(), "after")
	testkit.Must(t, syscall.Kill(c.pid(0), syscall.SIGSTOP))
	c.putIn(store, "after")
	for u := range updates {
		if len(u.Snapshot.Entries) == 1 {
			return
		}
	}
	t.Error("the watch ended")
}

func TestStoreIsRecoveredFromASnapshot(t *testing.T) {
	c := startCluster(t, 3)
	first := c.configs[0].Peers[0]
	snapshot, err := c.client.Snapshot(t.Context(), c.leader())
	testkit.Must(t, err)
	c.put("later")
	seen := c.wantKeys("m1", "k", "later")
	if err := c.client.Recover(t.Context(), first, nil); !errors.Is(err, control.ErrRefused) {
		t.Fatalf("recovery of a healthy store: %v", err)
	}
	recoverOnFirst := func(snapshot []byte) {
		c.await("no leader", func(r *control.Report) bool { return r.Leader == "" && r.Node("m1").Role != control.RoleUnreachable })
		if err := c.client.Recover(t.Context(), first, []byte("not a snapshot")); !errors.Is(err, control.ErrRefused) {
			t.Fatalf("recovery from garbage: %v; want ErrRefused", err)
		}
		// A concurrent request may find the node restarting, but must not fail inside it.
		results := make(chan error, 3)
		for range cap(results) {
			go func() { results <- c.client.Recover(t.Context(), first, snapshot) }()
		}
		succeeded := false
		for range cap(results) {
			err := <-results
			if succeeded = succeeded || err == nil; err != nil && strings.Contains(err.Error(), http.StatusText(http.StatusInternalServerError)) {
				t.Errorf("a concurrent recovery failed with %v, want success or a refusal", err)
			}
		}
		if !succeeded {
			t.Fatal("none of the concurrent recoveries succeeded")
		}
		c.healthy(1)
	}

	c.kill(1, 2)
	recoverOnFirst(nil)
	if now := c.wantKeys("m1", "k", "later"); now <= seen {
		t.Errorf("the revision went from %d to %d", seen, now)
	}
	c.put("recovered")
	// The nodes of the old majority restart first, but they must still join the recovered store.
	c.kill(0)
	c.start(1, 2)
	c.leader()
	c.start(0)
	c.healthy(3)
	c.wantKeys("m2", "k", "later", "recovered")

	c.kill(0, 1, 2)
	testkit.Must(t, os.RemoveAll(c.configs[0].Dir))
	c.start(0)
	recoverOnFirst(snapshot)
	c.start(1, 2)
	c.healthy(3)
	c.wantKeys("m3", "k")
}

func TestFullStoreRecoversByItself(t *testing.T) {
	c := startCluster(t, 1)
	store := c.open(t, "m1", "")
	var keys []string
	isFull := func(ctx context.Context, key string, size int) bool {
		_, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: make([]byte, size)}}})
		return err != nil && strings.Contains(err.Error(), "space")
	}
	for full := false; !full && len(keys) < 270; {
		keys = append(keys, fmt.Sprint("ballast", len(keys)))
		full = isFull(t.Context(), keys[len(keys)-1], 1<<20)
	}
	c.retry(func(ctx context.Context) error { // etcd measures its file only once a second
		if !isFull(ctx, keys[0], 1) {
			return fmt.Errorf("the store accepts writes after %d MiB", len(keys))
		}
		return nil
	})
	for _, key := range keys {
		c.retry(func(ctx context.Context) error {
			_, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Delete: true}}})
			return err
		})
	}
	c.put("again")
	c.await("a small file", func(r *control.Report) bool { return r.Nodes[0].Healthy && r.Nodes[0].Size < r.Nodes[0].Quota/2 })
}
