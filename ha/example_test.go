// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

// Three members in one program. In production each runs in a program of its
// own, with an engine from postgres.New and a store from etcd.Dial.
func Example() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	store, servers := memory.New(), hatest.NewServers()
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		server := servers.Server(name)
		node, err := ha.Start(ctx, ha.Config{
			Cluster: "orders", Name: name, Address: server.Address(),
			Engine: server, Store: store,
		})
		if err != nil {
			log.Fatal(err) // the error lists all problems in the configuration
		}
		defer node.Close(ctx) // on the primary, Close first performs a switchover
	}

	admin := ha.NewAdmin(store, "orders", "example")
	var before ha.ClusterStatus
	for before = range admin.Watch(ctx) { // a manager joins the cluster after Start has returned
		if before.Writable && len(before.Members) == 3 {
			break
		}
	}
	answer, err := admin.Switchover(ctx, "") // to the best standby
	fmt.Println(answer.Code, err, "in term", answer.Term, answer.Primary != before.Primary)
	// Output: done <nil> in term 2 true
}

// m5 streams from m2, but the manager of m2 is gone. m3 becomes the new parent, because it is in
// the same zone as m5.
func ExampleChooseParent() {
	c := &ha.Cluster{
		GrantRev: 1, Grant: ha.Grant{Holder: "m1", Term: 4}, Reign: ha.Reign{Holder: "m1", Term: 4, Promoted: true, Timeline: 5},
	}
	for i, name := range []ha.MemberID{"m1", "m2", "m3", "m4"} {
		c.Members = append(c.Members, ha.Member{Name: name, Known: true, SessionRev: 2, Status: ha.MemberStatus{
			State: ha.StateStandby, Data: ha.DataPresent, Running: true, Streaming: true, Upstream: "m1", Timeline: 5,
			Tags: ha.Tags{Zone: []string{"a", "b", "b", "a"}[i]},
		}})
	}
	c.Members[1].SessionRev = 0
	choice := ha.ChooseParent(&ha.ParentInput{
		Cluster: c, Settings: ha.Settings{}.WithDefaults(), Member: "m5", Tags: ha.Tags{Cascade: true, Zone: "b"}, Current: "m2",
	})
	fmt.Println(choice)
	// Output: m3, best standby; m2: its manager is not running, or cannot reach the store
}
