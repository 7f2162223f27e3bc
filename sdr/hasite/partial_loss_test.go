// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
)

// again restarts a member's manager.
func (l *lab) again(c *cluster, name ha.MemberID) {
	l.Helper()
	s := l.servers.Server(name)
	n, err := ha.Start(l.Context(), ha.Config{Cluster: c.Name(), Name: name, Address: s.Address(), Engine: s, Store: c.store, Settings: ha.Settings{TTL: 4 * time.Second, Durability: ha.Durability{K: 1}}})
	if err != nil {
		l.Fatal(err)
	}
	c.nodes[slices.Index(c.names, name)] = n
}

// related sets up disaster recovery between two clusters. It returns the lab and the first
// cluster's primary.
func related(t *testing.T) (*lab, ha.MemberID) {
	l := newLab(t)
	l.run(sdr.Start(l.north, l.south))
	l.wants("north", "south")
	st, err := l.north.admin.AwaitPrimary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return l, st.Primary
}

// returns runs the return task for the former primary site. It waits until that site no longer
// accepts writes, and checks that it becomes the standby site.
func (l *lab) returns(old, now *cluster) {
	l.Helper()
	if !testkit.Poll(time.Minute, func() bool { return !l.writable(old) }) {
		l.Fatalf("%s accepts writes, and %s has taken its place", old.Name(), now.Name())
	}
	l.run(sdr.Return(now, old))
	l.wants(now.Name(), old.Name())
}
