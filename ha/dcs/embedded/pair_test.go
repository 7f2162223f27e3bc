// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/pair"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func (c *cluster) pairClient(i int) pair.Client {
	config, err := c.configs[i].TLS()
	testkit.Must(c, err)
	transport := &http.Transport{TLSClientConfig: config}
	c.Cleanup(transport.CloseIdleConnections)
	return pair.Client{HTTP: &http.Client{Transport: transport}, Address: c.configs[i].Peers[i].ControlAddress()}
}

// probeUntil probes a node as its manager does.
func (c *cluster) probeUntil(i int, what string, holds func(pair.Report) bool) pair.Report {
	c.Helper()
	var r pair.Report
	var err error
	client := c.pairClient(i)
	if testkit.Retry(patience, 50*time.Millisecond, testkit.Check(func() bool { r, err = client.Probe(c.Context(), pair.View{}); return err == nil && holds(r) })) != nil {
		c.Fatalf("timed out waiting until m%d is %s: the last report is %+v, %v", i+1, what, r, err)
	}
	return r
}

func isArmed(r pair.Report) bool  { return r.Armed && r.Works }
func isSealed(r pair.Report) bool { return r.Seal != 0 }

// startPair starts two armed voters, and returns the leader and the follower.
func (c *cluster) startPair() (leader, follower int) {
	c.start(0, 1)
	r := c.healthy(2)
	c.probeUntil(0, "armed", isArmed)
	c.probeUntil(1, "armed", isArmed)
	leader = slices.IndexFunc(r.Nodes, func(n control.Node) bool { return n.Name == r.Leader })
	return leader, 1 - leader
}

func TestSurvivorCommitsItsWholeLog(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i := range c.configs {
		c.configs[i].ElectionTimeout = 3 * time.Second // the leader must accept one more request
	}
	leader, follower := c.startPair()
	name := c.configs[leader].Name
	store := c.open(t, name, "")
	revision := c.putIn(store, "committed")
	c.kill(follower)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: "in the log", Value: []byte("v")}}}); !dcs.Uncertain(err) {
		t.Fatalf("a write without a majority returned %v, want an uncertain result", err)
	}
	testkit.Must(t, c.pairClient(leader).Continue(t.Context(), c.probeUntil(leader, "sealed", isSealed).Seal))
	if got := c.wantKeys(name, "committed", "in the log"); got != revision+1 {
		t.Errorf("the survivor's revision is %d, want %d", got, revision+1)
	}
}

func TestFencedNodeWaitsAndRejoins(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	lost, survivor := c.startPair()
	c.put("a")
	c.kill(lost)
	seal := c.probeUntil(survivor, "sealed", isSealed).Seal
	if err := c.pairClient(survivor).Continue(t.Context(), seal+2); err == nil {
		t.Fatal("the node continued alone with a seal that it never reported")
	}
	testkit.Must(t, c.pairClient(survivor).Continue(t.Context(), seal))
	c.put("b")
	c.kill(survivor)

	c.start(lost)
	c.await("etcd on the lost host", func(r *control.Report) bool { return r.Nodes[lost].Role == control.RoleFollower })
	if r := c.probeUntil(lost, "answering", func(pair.Report) bool { return true }); r.Works || r.Armed || r.Seal != 0 {
		t.Fatalf("a node that starts alone reports %+v, want it neither working nor armed", r)
	}
	c.kill(lost)
	c.start(survivor)
	c.put("c")
	c.start(lost)
	c.healthy(2)
	c.wantKeys(c.configs[lost].Name, "a", "b", "c")
}

// boot starts a node as the manager on one of two hosts with fence devices does.
func (c *cluster) boot(i int) {
	c.Helper()
	var err error
	c.processes[i], err = embedded.Helper().Launch(pair.WithDevices(c.Context()), c.configs[i], nil)
	testkit.Must(c, err)
}

func isWaiting(r pair.Report) bool { return r.Wait != 0 }

func TestLastSurvivorStartsOnlyWithEvidence(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.boot(0)
	c.boot(1)
	c.healthy(2)
	c.probeUntil(0, "armed", isArmed)
	c.kill(1)
	testkit.Must(t, c.pairClient(0).Continue(t.Context(), c.probeUntil(0, "sealed", isSealed).Seal))
	c.put("a")
	epoch := c.healthy(1).Nodes[0].Epoch

	// The manager knows that the host has stayed on, so a crash of the node needs no confirmation.
	c.await("the supervisor's check", func(*control.Report) bool {
		seen := c.processes[0].Status()
		return seen.Epoch == epoch && seen.Healthy
	})
	testkit.Must(t, syscall.Kill(c.pid(0), syscall.SIGKILL))
	c.put("b")

	c.kill(0)
	c.boot(0)
	waiting := c.probeUntil(0, "waiting", isWaiting)
	c.await("the reason for the wait", func(r *control.Report) bool { return strings.Contains(r.Nodes[0].Problem, "its device reports") })
	if err := c.pairClient(0).Start(t.Context(), waiting.Wait+2); err == nil || !waiting.Alone {
		t.Fatalf("Start with another seal = %v after the report %+v, want an error from a node that was alone", err, waiting)
	}
	testkit.Must(t, c.pairClient(0).Start(t.Context(), waiting.Wait))
	c.await("a new epoch", func(r *control.Report) bool { return r.Leader != "" && r.Nodes[0].Epoch > epoch })

	c.kill(0)
	c.boot(0)
	c.boot(1) // its answer replaces the confirmation
	c.healthy(2)
	c.wantKeys(c.configs[1].Name, "a", "b")
}

func TestSealedNodeKeepsItsPeerUnarmed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.startPair()
	c.kill(1)
	seal := c.probeUntil(0, "sealed", isSealed).Seal
	c.start(1)
	if r := c.probeUntil(1, "working", func(r pair.Report) bool { return r.Works }); r.Armed {
		t.Fatal("m2 is armed while m1 could still use a confirmation of its power-off")
	}
	c.probeUntil(0, "armed", isArmed)
	c.probeUntil(1, "armed", isArmed)
	if err := c.pairClient(0).Continue(t.Context(), seal); err == nil {
		t.Fatal("m1 continued alone with a seal from before m2 returned")
	}
}

func TestPlannedStopLeavesOneVoter(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	leaves, stays := c.startPair()
	testkit.Must(t, c.processes[leaves].Stop(t.Context()))
	c.await("the node's exit", func(*control.Report) bool { return c.pid(leaves) == 0 })
	c.put("a")
	c.kill(stays)

	c.start(leaves)
	c.await("a wait for the last survivor", func(r *control.Report) bool {
		return strings.Contains(r.Nodes[leaves].Problem, "waiting for "+c.configs[stays].Name)
	})
	c.start(stays)
	c.healthy(2)
	c.wantKeys(c.configs[leaves].Name, "a")
}
