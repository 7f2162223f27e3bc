// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package embedded_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// clone copies the directories of the running nodes, as volume snapshots would, to nodes with new addresses.
func (c *cluster) clone() *cluster {
	clones := newCluster(c.T, len(c.configs))
	for i, cfg := range c.configs {
		testkit.Freeze(c.T, c.pid(i))
		err := os.CopyFS(clones.configs[i].Dir, os.DirFS(cfg.Dir))
		testkit.Must(c, syscall.Kill(c.pid(i), syscall.SIGCONT))
		testkit.Must(c, err)
	}
	return clones
}

// startBlocked starts a node, and checks that it logs a reason instead of starting etcd or joining.
func (c *cluster) startBlocked(i int, reason string) {
	c.Helper()
	path := filepath.Join(c.configs[i].Dir, "store.log")
	testkit.Must(c, os.Truncate(path, 0))
	c.start(i)
	testkit.Await(c.T, patience, reason, func() bool {
		text, err := os.ReadFile(path)
		testkit.Must(c, err)
		log := string(text)
		if strings.Contains(log, "started etcd") || strings.Contains(log, "joining the store") {
			c.Fatalf("the clone of %s took part in the store:\n%s", c.configs[i].Name, log)
		}
		return strings.Contains(log, reason)
	})
}

// TestClonesLeaveTheOriginalAlone follows a restored Kubernetes namespace: the clones start with the
// original's configuration, get their own addresses, and become a separate store.
func TestClonesLeaveTheOriginalAlone(t *testing.T) {
	c := startCluster(t, 3)
	before := c.healthy(3)
	clones := c.clone()
	own := slices.Clone(clones.configs)
	for i := range own {
		clones.configs[i].Peers, clones.configs[i].Listen = c.configs[i].Peers, "127.0.0.2"
	}
	clones.startBlocked(0, "another store node answers")
	c.kill(2)
	clones.startBlocked(2, "leads to this node")
	clones.kill(0, 2)

	clones.configs = own
	clones.startBlocked(0, "is a clone")
	clones.startBlocked(2, "is a clone") // its original is down, but m1 runs twice
	clones.kill(0, 2)
	clones.startBlocked(2, "is a clone") // only its directory shows that now
	if r := clones.client.Inspect(t.Context()); r.Leader != "" || r.Healthy != 0 {
		t.Fatalf("the clones' client found the originals: %+v", r)
	}
	c.start(2)
	clones.startBlocked(0, "is a clone")
	clones.startBlocked(1, "is a clone")

	testkit.Must(t, clones.client.Recover(t.Context(), own[0].Peers[0], nil))
	clones.healthy(3)
	clones.put("stage")
	c.put("prod")
	c.wantKeys("m3", "k", "prod")
	if clones.healthy(3).Newest().StoreID == before.Newest().StoreID {
		t.Error("the clones have the original's store ID, want their own")
	}
	same := func(a, b control.Member) bool { return a.ID == b.ID && a.Peer == b.Peer }
	if after := c.healthy(3); !slices.EqualFunc(after.Members, before.Members, same) {
		t.Errorf("the original's members are %+v, want %+v", after.Members, before.Members)
	}
}

// TestCloneReplacesItsOriginal moves a member whose new host was started too early.
func TestCloneReplacesItsOriginal(t *testing.T) {
	c := startCluster(t, 3)
	clones := c.clone()
	peers := slices.Clone(c.configs[0].Peers)
	peers[0] = clones.configs[0].Peers[0]
	clones.configs[0].Peers = peers
	clones.startBlocked(0, "is a clone")
	c.put("later")
	c.kill(0)
	for i := 1; i < len(peers); i++ {
		c.processes[i].Detach()
		c.configs[i].Peers = peers
		c.start(i)
	}
	c.await("m1 votes at its new address", func(r *control.Report) bool { return r.Healthy == 3 && r.Member("m1").Peer == peers[0] })
}
