// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestPromotedClusterDoesNotFollowItsSourceAgain empties the store of a standby cluster that was
// promoted. The members have no saved records, and their configuration still names the old source
// cluster.
func TestPromotedClusterDoesNotFollowItsSourceAgain(t *testing.T) {
	for _, first := range []string{"primary", "running primary", "standby", "empty member"} {
		t.Run(first, func(t *testing.T) {
			inLab(t, func(l *lab) {
				north := l.servers.Server("n1")
				n, err := ha.Start(l.Context(), ha.Config{Cluster: "north", Name: "n1", Address: north.Address(), Engine: north, Store: memory.New()})
				if err != nil {
					l.Fatal(err)
				}
				l.all = append(l.all, n)
				l.eventually(time.Minute, "a primary of the source", north.Writable)
				follow := func(cfg *ha.Config) { cfg.Source = &ha.Source{Cluster: "north", Addresses: []string{north.Address()}} }
				l.members(2, follow)
				l.pass(time.Minute)
				if _, err := l.admin.PromoteCluster(l.Context(), ha.PromoteClusterSpec{Force: true}); err != nil {
					l.Fatal(err)
				}
				primary := l.settled(2)
				standby := l.other(primary)
				l.write(primary, "a")
				l.pass(time.Second)
				l.closeInOrder(standby)
				if first == "running primary" {
					l.killManager(primary)
				} else {
					l.closeInOrder(primary)
				}
				l.deleteAllKeys()

				order := []ha.MemberID{primary, standby}
				switch first {
				case "standby":
					slices.Reverse(order)
				case "empty member":
					order = []ha.MemberID{"m3", primary}
				}
				for _, name := range order {
					cfg := l.config(name)
					follow(&cfg)
					l.start(cfg)
					l.pass(time.Minute)
				}
				l.has(primary, "a")
				l.has(standby, "a")
				if !l.raised(ha.AlarmStoreRecovery) || l.servers.Server(primary).Writable() {
					l.Fatalf("cluster:\n%s\nwant the alarm store-recovery and no writes", l.picture())
				}

				l.closeInOrder(order...) // follow the advice in the alarm
				if err := l.admin.Forget(l.Context(), "c1"); err != nil {
					l.Fatal(err)
				}
				l.start(l.config(primary))
				l.pass(time.Minute)
				l.start(l.config(standby))
				l.has(l.settled(2), "a")
			})
		})
	}
}
