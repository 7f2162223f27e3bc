// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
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
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMain(m *testing.M) {
	embedded.Helper()
	os.Exit(m.Run())
}

// patience is a generous timeout that only a failing test reaches.
const patience = 2 * time.Minute

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is a store of real processes on loopback.
type cluster struct {
	*testing.T
	configs   []control.Config
	processes []control.Process
	client    *control.Client
}

// newCluster configures n nodes without starting them.
func newCluster(t *testing.T, n int) *cluster {
	ports, err := freeport.Take(n, 1, 2)
	must(t, err)
	cfg := control.Config{Cluster: "orders", Secret: "a secret of the test"}
	for i, port := range ports {
		cfg.Peers = append(cfg.Peers, control.Peer{Name: fmt.Sprint("m", i+1), Host: "127.0.0.1", Port: port})
	}
	c := &cluster{T: t, processes: make([]control.Process, n)}
	c.client, err = control.NewClient(cfg)
	must(t, err)
	dir := t.TempDir()
	for _, p := range cfg.Peers {
		cfg.Name, cfg.Dir = p.Name, filepath.Join(dir, p.Name)
		c.configs = append(c.configs, cfg)
	}
	t.Cleanup(func() {
		for i, cfg := range c.configs {
			c.kill(i)
			if log, err := os.ReadFile(filepath.Join(cfg.Dir, "store.log")); err == nil && t.Failed() {
				t.Logf("%s:\n%s", cfg.Name, log[max(0, len(log)-6000):])
			}
		}
	})
	return c
}

// startCluster returns a store of n healthy nodes that holds the key "k".
func startCluster(t *testing.T, n int) *cluster {
	longtest.Skip(t, "starts several store processes")
	c := newCluster(t, n)
	for i := range n {
		c.start(i)
	}
	c.healthy(n)
	c.put("k")
	return c
}

func (c *cluster) start(nodes ...int) {
	c.Helper()
	for _, i := range nodes {
		var err error
		c.processes[i], err = embedded.Helper().Launch(c.Context(), c.configs[i], nil)
		must(c, err)
	}
}

func (c *cluster) pid(i int) int {
	pid, err := embedded.ProcessID(c.configs[i].Dir)
	must(c, err)
	return pid
}

func (c *cluster) kill(nodes ...int) {
	for _, i := range nodes {
		if c.processes[i] == nil {
			continue
		}
		c.processes[i].Detach()
		if pid := c.pid(i); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
		must(c, c.processes[i].Stop(context.Background()))
	}
}

func (c *cluster) await(what string, holds func(r *control.Report) bool) *control.Report {
	c.Helper()
	var r control.Report
	if testkit.Retry(patience, 100*time.Millisecond, testkit.Check(func() bool { r = c.client.Inspect(c.Context()); return holds(&r) })) != nil {
		longtest.TimedOut(c, "timed out waiting for: %s\n%+v", what, r)
	}
	return &r
}

func (c *cluster) healthy(members int) *control.Report {
	c.Helper()
	return c.await("a healthy store", func(r *control.Report) bool {
		return len(r.Problems) == 0 && len(r.Members) == members && r.Healthy == min(members, control.MaxVoters)
	})
}

// open returns a store that prefers the given local node.
func (c *cluster) open(t testing.TB, local, prefix string) *etcd.Store {
	cfg := c.configs[0]
	cfg.Name = local
	client, err := control.NewClient(cfg)
	must(t, err)
	settings := client.StoreConfig()
	settings.Prefix = prefix
	store, err := etcd.Dial(settings)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	return store
}

// retry repeats a request that an election may interrupt.
func (c *cluster) retry(request func(context.Context) error) {
	c.Helper()
	err := testkit.Retry(patience, 100*time.Millisecond, func() error {
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
		defer cancel()
		return request(ctx)
	})
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) putIn(store dcs.Store, key string) (revision dcs.Revision) {
	c.Helper()
	c.retry(func(ctx context.Context) (err error) {
		revision, err = store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte("v")}}})
		return err
	})
	return revision
}

func (c *cluster) put(key string) dcs.Revision { return c.putIn(c.open(c, "", ""), key) }

// wantKeys checks the keys that the given local node serves, and returns the revision.
func (c *cluster) wantKeys(local string, want ...string) dcs.Revision {
	c.Helper()
	var snapshot dcs.Snapshot
	store := c.open(c, local, "")
	c.retry(func(ctx context.Context) (err error) {
		snapshot, err = store.Load(ctx, "")
		return err
	})
	if !slices.EqualFunc(snapshot.Entries, want, func(e dcs.Entry, key string) bool { return e.Key == key }) {
		c.Fatalf("the store holds %v, want %v", snapshot.Entries, want)
	}
	return snapshot.Revision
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

func TestNodeOutlivesItsManager(t *testing.T) {
	c := newCluster(t, 1)
	c.start(0)
	c.put("k")
	pid := c.pid(0)
	c.processes[0].Detach()
	c.start(0)
	if status := c.processes[0].Status(); c.pid(0) != pid || !status.HasData {
		t.Errorf("process %d replaced %d, and reports %+v", c.pid(0), pid, status)
	}
	must(t, c.processes[0].Stop(t.Context()))
	if c.pid(0) != 0 {
		t.Error("the only node runs after Stop")
	}
}

func TestEveryPortNeedsACertificateOfTheStore(t *testing.T) {
	c := newCluster(t, 1)
	c.start(0)
	c.healthy(1)
	own, stranger := c.configs[0], c.configs[0]
	stranger.Secret = "the secret of another store"
	valid, err := own.TLS()
	must(t, err)
	foreign, err := stranger.TLS()
	must(t, err)
	foreign.RootCAs = valid.RootCAs
	answers := func(url string, config *tls.Config) bool {
		transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: transport, Timeout: patience}).Get(url)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}
	p := own.Peers[0]
	for _, url := range []string{p.ClientAddress() + "/version", p.RaftAddress() + "/version", p.ControlAddress() + control.PathStatus} {
		if !answers("https://"+url, valid) {
			t.Errorf("%s rejects the store's certificate", url)
		}
		if answers("http://"+url, nil) || answers("https://"+url, &tls.Config{RootCAs: valid.RootCAs}) || answers("https://"+url, foreign) {
			t.Errorf("%s answers without the store's certificate", url)
		}
	}
	client, err := control.NewClient(stranger)
	must(t, err)
	if status := client.Status(t.Context(), p); !strings.Contains(status.Problem, "different secret") {
		t.Errorf("with a wrong secret: %+v", status)
	}
}

func TestLaunchReportsABusyPort(t *testing.T) {
	c := newCluster(t, 1)
	l, err := net.Listen("tcp", c.configs[0].Peers[0].RaftAddress())
	must(t, err)
	defer l.Close()
	if _, err := embedded.Helper().Launch(t.Context(), c.configs[0], nil); err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Errorf("Launch: %v", err)
	}
}

func TestNoStoreIsCreatedBesideAnUnreachableOne(t *testing.T) {
	c := startCluster(t, 3)
	before := c.healthy(3)
	c.kill(0, 1, 2)
	must(t, errors.Join(os.RemoveAll(c.configs[0].Dir), os.RemoveAll(c.configs[1].Dir)))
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
		{"deleted while it runs", func() { must(t, os.Rename(dir, dir+".gone")) }},
		{"damaged", func() {
			c.kill(0)
			must(t, os.WriteFile(filepath.Join(dir, "etcd", "member", "snap", "db"), []byte(strings.Repeat("garbage", 10_000)), 0o600))
			c.start(0)
		}},
		{"restored", func() {
			c.kill(0)
			must(t, os.CopyFS(dir+".backup", os.DirFS(dir)))
			c.start(0)
			now := c.healthy(3).Node("m1").Generation
			c.await("the others store the generation", func(r *control.Report) bool { return r.Node("m2").Members[0].Generation >= now })
			c.kill(0)
			must(t, errors.Join(os.RemoveAll(dir), os.Rename(dir+".backup", dir)))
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

	must(t, errors.Join(c.processes[stopped].Stop(t.Context()), c.processes[2].Stop(t.Context())))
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
	must(t, err)
	peers := slices.Clone(c.configs[0].Peers)
	peers[0].Port = ports[0]
	for i := range c.configs {
		c.processes[i].Detach()
		c.configs[i].Secret, c.configs[i].Peers = "the next secret of the test", peers
		c.start(i)
	}
	c.client, err = control.NewClient(c.configs[0])
	must(t, err)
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
	must(t, err)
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
	must(t, syscall.Kill(c.pid(0), syscall.SIGSTOP))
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
	must(t, err)
	c.put("later")
	seen := c.wantKeys("m1", "k", "later")
	if err := c.client.Recover(t.Context(), first, nil); !errors.Is(err, control.ErrRefused) {
		t.Fatalf("recovery of a healthy store: %v", err)
	}
	recoverOnFirst := func(snapshot []byte) {
		c.await("no leader", func(r *control.Report) bool { return r.Leader == "" && r.Node("m1").Role != control.RoleUnreachable })
		if err := c.client.Recover(t.Context(), first, []byte("not a snapshot")); !errors.Is(err, control.ErrRefused) {
			t.Fatalf("recovery from garbage: %v", err)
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
	must(t, os.RemoveAll(c.configs[0].Dir))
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
	for value := make([]byte, 1<<20); ; {
		keys = append(keys, fmt.Sprint("ballast", len(keys)))
		_, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: keys[len(keys)-1], Value: value}}})
		if err != nil && strings.Contains(err.Error(), "space") {
			break
		}
		if len(keys) > 400 {
			t.Fatalf("no quota after %d MiB: %v", len(keys), err)
		}
	}
	for _, key := range keys {
		c.retry(func(ctx context.Context) error {
			_, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Delete: true}}})
			return err
		})
	}
	c.put("again")
	c.await("a small file", func(r *control.Report) bool { return r.Nodes[0].Healthy && r.Nodes[0].Size < r.Nodes[0].Quota/2 })
}
