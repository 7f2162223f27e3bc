// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/test/etcdtest"
)

func TestRestartLosesNothing(t *testing.T) {
	t.Parallel()
	s := server(t)
	store := direct(t, s)
	updates := store.Watch(t.Context(), "")
	id := grant(t, store, time.Minute)
	if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "a", Value: []byte("1"), Lease: id}}}); err != nil {
		t.Fatal(err)
	}
	if err := store.KeepAlive(t.Context(), id); err != nil { // opens a keepalive stream that the restart will break
		t.Fatal(err)
	}
	untilValue(t, updates, "a", "1")

	s.Stop()
	if err := untilError(t, updates); !errors.Is(err, dcs.ErrUnavailable) {
		t.Errorf("watch: %v, want ErrUnavailable", err)
	}
	if err := s.Restart(bounded(t, patience)); err != nil {
		t.Fatal(err)
	}
	untilValue(t, updates, "a", "1")
	if err := store.KeepAlive(bounded(t, patience), id); err != nil {
		t.Errorf("keep-alive after the restart: %v", err)
	}
	put(t, store, "a", "2")
	untilValue(t, updates, "a", "2")
}

func TestLostLeaderIsReplaced(t *testing.T) {
	t.Parallel()
	cluster, err := etcdtest.StartCluster(bounded(t, patience), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Stop)
	store := open(t, etcd.Config{Endpoints: cluster.Endpoints()})
	updates := store.Watch(t.Context(), "")
	id := grant(t, store, time.Minute)
	put(t, store, "a", "1")
	untilValue(t, updates, "a", "1")

	leader, err := cluster.Leader(bounded(t, patience))
	if err != nil {
		t.Fatal(err)
	}
	leader.Stop()
	ctx := bounded(t, patience)
	for { // retry after each failure, as package ha does
		if err = store.KeepAlive(ctx, id); err == nil || ctx.Err() != nil {
			break
		}
		if !errors.Is(err, dcs.ErrUnavailable) {
			t.Errorf("keep-alive: %v, want ErrUnavailable or success", err)
		}
	}
	if err != nil {
		t.Fatalf("keep-alive never came through: %v", err)
	}
	put(t, store, "a", "2")
	untilValue(t, updates, "a", "2")
}

// TestPartitionedMemberIsNoticed leaves one of three etcd members running. That member responds but
// has no leader.
func TestPartitionedMemberIsNoticed(t *testing.T) {
	t.Parallel()
	cluster, err := etcdtest.StartCluster(bounded(t, patience), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Stop)
	alone := cluster.Members[0]
	store := direct(t, alone)
	updates := store.Watch(t.Context(), "")
	id := grant(t, store, time.Minute)
	put(t, store, "a", "1")
	untilValue(t, updates, "a", "1")
	cluster.Members[1].Stop()
	cluster.Members[2].Stop()

	if err := untilError(t, updates); !errors.Is(err, dcs.ErrUnavailable) {
		t.Errorf("watch: %v, want ErrUnavailable", err)
	}
	// The watch has failed, so the member knows that it has no leader. It must reject the request
	// instead of hanging, and the outcome of a rejected request is certain.
	ctx := bounded(t, patience)
	_, commit := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: "a", Value: []byte("2")}}})
	_, loaded := store.Load(ctx, "")
	for name, err := range map[string]error{"commit": commit, "load": loaded, "keepalive": store.KeepAlive(ctx, id)} {
		if !errors.Is(err, dcs.ErrUnavailable) || dcs.Uncertain(err) || ctx.Err() != nil {
			t.Errorf("%s: %v (uncertain: %v), want a certain ErrUnavailable before the time-out", name, err, dcs.Uncertain(err))
		}
	}
	for _, m := range cluster.Members[1:] {
		if err := m.Restart(bounded(t, patience)); err != nil {
			t.Fatal(err)
		}
	}
	untilValue(t, updates, "a", "1")
}

func TestSlowStoreWorks(t *testing.T) {
	t.Parallel()
	p, store := proxied(t, server(t))
	p.Delay(50 * time.Millisecond)
	id := grant(t, store, time.Minute)
	if err := store.KeepAlive(bounded(t, patience), id); err != nil {
		t.Error(err)
	}
	updates := store.Watch(t.Context(), "")
	put(t, store, "a", "1")
	untilValue(t, updates, "a", "1")
}

// TestUnsentRequestHasACertainOutcome cuts the network. A request that finds no connection is known
// not to have been sent.
func TestUnsentRequestHasACertainOutcome(t *testing.T) {
	t.Parallel()
	s := server(t)
	p, store := proxied(t, s)
	id := grant(t, store, time.Minute)
	updates := store.Watch(t.Context(), "")
	until(t, updates, "the first snapshot", func(u dcs.Update) bool { return u.Err == nil })
	p.Cut()
	untilError(t, updates) // the client has now noticed the outage
	for name, call := range calls(store, id) {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		err := call(ctx)
		cancel()
		if !errors.Is(err, dcs.ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: %v, want ErrUnavailable and context.DeadlineExceeded", name, err)
		}
		// A keepalive on a broken idle stream cannot tell whether the request was sent.
		if dcs.Uncertain(err) && name != "keepalive" {
			t.Errorf("%s: %v is uncertain, but was never sent", name, err)
		}
	}
	p.Heal()
	if snap := load(t, store, ""); len(snap.Entries) != 0 {
		t.Errorf("entries: %v, want none", snap.Entries)
	}
	if err := store.KeepAlive(bounded(t, patience), id); err != nil {
		t.Error(err)
	}
}

// calls returns a test table of the methods that send a single request.
func calls(store dcs.Store, id dcs.LeaseID) map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"load": func(ctx context.Context) error {
			_, err := store.Load(ctx, "")
			return err
		},
		"commit": func(ctx context.Context) error {
			_, err := store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: "never", Modified: 7}}, Then: []dcs.Op{{Key: "x"}}})
			return err
		},
		"grant": func(ctx context.Context) error {
			_, err := store.Grant(ctx, time.Minute)
			return err
		},
		"keepalive": func(ctx context.Context) error { return store.KeepAlive(ctx, id) },
		"revoke":    func(ctx context.Context) error { return store.Revoke(ctx, 4711) },
	}
}

// TestLostResponseIsUncertain lets a commit succeed and drops the response. The error must say that
// the outcome is unknown, and a later load must show the commit.
func TestLostResponseIsUncertain(t *testing.T) {
	t.Parallel()
	s := server(t)
	p, store := proxied(t, s)
	other := direct(t, s)
	updates := other.Watch(t.Context(), "")
	put(t, store, "warm", "up")
	untilValue(t, updates, "warm", "up")

	for round, end := range []func(context.CancelFunc){
		func(cancel context.CancelFunc) { cancel() }, // the caller gives up
		func(context.CancelFunc) { p.Cut() },         // the connection breaks
	} {
		p.HoldAnswers()
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		key := fmt.Sprintf("grant/%d", round)
		failed := make(chan error, 1)
		go func() {
			_, err := store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: key}}, Then: []dcs.Op{{Key: key, Value: []byte("mine")}}})
			failed <- err
		}()
		untilValue(t, updates, key, "mine") // the commit has been applied
		end(cancel)
		err := <-failed
		cancel()
		if !errors.Is(err, dcs.ErrUnavailable) || !dcs.Uncertain(err) {
			t.Errorf("round %d: %v (uncertain: %v), want an uncertain ErrUnavailable", round, err, dcs.Uncertain(err))
		}
		p.Heal()
		if got := value(load(t, store, ""), key); got != "mine" {
			t.Errorf("round %d: loaded %s", round, got)
		}
	}
}

func TestWatchSurvivesCompactionWhileCut(t *testing.T) {
	t.Parallel()
	s := server(t)
	p, store := proxied(t, s)
	other := direct(t, s)
	updates := store.Watch(t.Context(), "")
	put(t, other, "a", "1")
	first := untilValue(t, updates, "a", "1")

	p.Cut()
	untilError(t, updates)
	var last dcs.Revision
	for n := range 20 {
		last = put(t, other, "a", fmt.Sprint("while cut ", n))
	}
	if _, err := client(t, s).Compact(bounded(t, patience), int64(last)); err != nil {
		t.Fatal(err)
	}
	p.Heal()
	u := untilValue(t, updates, "a", "while cut 19")
	if u.Snapshot.Revision < last || first.Snapshot.Revision >= last {
		t.Errorf("revision %d, want %d or later", u.Snapshot.Revision, last)
	}
	put(t, other, "a", "after")
	untilValue(t, updates, "a", "after")
}

// TestClientLeavesAFrozenMember freezes one of three etcd members, which keeps its connections open
// but does not respond. Requests and watches must continue on the other members.
func TestClientLeavesAFrozenMember(t *testing.T) {
	t.Parallel()
	cluster, err := etcdtest.StartCluster(bounded(t, patience), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Stop)
	var proxies []*etcdtest.Proxy
	var endpoints []string
	for _, m := range cluster.Members {
		p, err := etcdtest.NewProxy(m.Addr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		proxies = append(proxies, p)
		endpoints = append(endpoints, p.Addr())
	}
	store := open(t, etcd.Config{Endpoints: endpoints})
	var watches []<-chan dcs.Update
	for range 6 { // at least one request per member
		w := store.Watch(t.Context(), "")
		until(t, w, "the first snapshot", func(u dcs.Update) bool { return u.Err == nil })
		watches = append(watches, w)
	}
	id := grant(t, store, time.Minute)
	if err := store.KeepAlive(t.Context(), id); err != nil {
		t.Fatal(err)
	}

	proxies[0].Freeze()
	began := time.Now()
	put(t, open(t, etcd.Config{Endpoints: cluster.Endpoints()}), "a", "1")
	for tries := 1; ; tries++ {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		err := store.KeepAlive(ctx, id)
		cancel()
		if err == nil {
			t.Logf("renewal came through with attempt %d", tries)
			break
		}
		if tries == 10 {
			t.Fatalf("keep-alive, ten times: %v", err)
		}
	}
	for _, w := range watches {
		untilValue(t, w, "a", "1")
	}
	t.Logf("all watches had the change after %v", time.Since(began).Round(100*time.Millisecond))
}

// TestTransactionThatIsTooLarge covers each layer between the caller and the store. Every layer has
// its own size limit and error text, and none of these errors may be reported as an etcd outage.
func TestTransactionThatIsTooLarge(t *testing.T) {
	s := server(t)
	store := direct(t, s)
	for _, size := range []int{1600 << 10, 2<<20 - 100, 2<<20 + 100, 3 << 20, 20 << 20} {
		_, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "a", Value: make([]byte, size)}}})
		if !errors.Is(err, dcs.ErrInvalid) || errors.Is(err, dcs.ErrUnavailable) || dcs.Uncertain(err) {
			t.Errorf("%d bytes: %v; want a certain ErrInvalid", size, err)
		}
	}
	put(t, store, "a", "1")
}
