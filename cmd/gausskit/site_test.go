// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// secondSite starts a standby cluster that follows the lab's cluster and has its own store.
func (l *lab) secondSite(name string, members ...ha.MemberID) *lab {
	l.t.Helper()
	s := &lab{t: l.t, store: memory.New(), servers: l.servers, nodes: map[ha.MemberID]*ha.Node{}}
	s.env = map[string]string{"GAUSSKIT_ETCD": "127.0.0.1:2379", "GAUSSKIT_CLUSTER": name, "USER": "anna"}
	source := &ha.Source{Cluster: "orders"}
	for m := range l.nodes {
		source.Addresses = append(source.Addresses, l.servers.Server(m).Address())
	}
	for _, m := range members {
		server := l.servers.Server(m)
		node, err := ha.Start(l.t.Context(), ha.Config{Cluster: name, Name: m, Address: server.Address(), Engine: server, Store: s.store, Source: source})
		if err != nil {
			l.t.Fatal(err)
		}
		s.nodes[m] = node
		l.t.Cleanup(func() {
			ctx, cancel := context.WithCancel(context.Background())
			cancel() // stop immediately, because no switchover is needed
			_ = node.Close(ctx)
		})
	}
	s.follows()
	return s
}

// follows waits until the cluster receives another cluster's writes.
func (l *lab) follows() {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	for s := range ha.NewAdmin(l.store, l.env["GAUSSKIT_CLUSTER"], "test").Watch(ctx) {
		if s.Source != nil && s.Source.Streams && s.Source.Status.LSN != 0 && s.Source.Status.Lost == 0 {
			return
		}
	}
	l.t.Fatalf("%s does not follow another cluster:\n%v", l.env["GAUSSKIT_CLUSTER"], l.run("status"))
}

// TestSitesSwapRoles follows docs/operate/second-site.md using only the command, for a planned switchover
// and after the loss of a site.
func TestSitesSwapRoles(t *testing.T) {
	north := newLab(t, "m1", "m2")
	south := north.secondSite("south", "s1", "s2")
	south.run("status").wants(t, exitDone, "south: standby cluster of orders, main standby s", "0 B of WAL behind orders")
	south.run("promote-cluster", "-y").wants(t, exitRefused, "the two clusters will diverge: confirm that it is stopped (--source-stopped)")
	south.run("promote-cluster", "-y", "--source-stopped").wants(t, exitRefused, "accepts writes: stop that cluster, or make it follow this one")
	south.run("promote-cluster", "-y", "--up-to", "x").wants(t, exitUsage, "--up-to")
	north.run("follow-cluster", "south").wants(t, exitUsage, "a cluster and the addresses of its servers")
	north.run("follow-cluster", "south", "nohost").wants(t, exitUsage, `"nohost": want host:port`)
	north.run("follow-cluster", "south", "s1:5432", "--dry-run").wants(t, exitDone, "neither cluster can accept writes until south is promoted")
	if s := north.status(); s.Source != nil || !s.Writable {
		t.Fatalf("a dry run has changed the cluster: %+v", s)
	}

	got := north.run("follow-cluster", "south", "s1:5432", "s2:5432", "-y", "--reason", "new power supply")
	got.wants(t, exitDone, "On the other site: gausskit promote-cluster --source-stopped --up-to ")
	_, next, _ := strings.Cut(strings.TrimSpace(got.out), ": gausskit ")
	south.run(append(strings.Fields(next), "-y")...).wants(t, exitDone, "No acknowledged writes will be lost.", "done\n")
	north.follows()
	north.run("status").wants(t, exitDone, "orders: standby cluster of south")
	south.run("status").wants(t, exitDone, "south: primary s")
	south.run("history").wants(t, exitDone, "cluster promoted (anna)")

	// The south site fails. When it comes back, both clusters accept writes.
	for name := range south.nodes {
		south.servers.Server(name).Freeze()
	}
	north.run("promote-cluster", "-y", "--source-stopped").wants(t, exitDone, "Risk: ", "done")
	for name := range south.nodes {
		south.servers.Server(name).Thaw()
	}
	south.run("follow-cluster", "orders", "m1:5432", "m2:5432", "-y").wants(t, exitRefused, "use force")
	south.run("follow-cluster", "orders", "m1:5432", "m2:5432", "-y", "--force").wants(t, exitDone)
	south.follows()
}
