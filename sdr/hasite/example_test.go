// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"context"
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// Two clusters, each with its own store, become a primary and a standby site and then swap roles.
func Example() {
	ctx := context.Background()
	servers := hatest.NewServers()
	var nodes []*ha.Node
	defer func() {
		for _, n := range nodes {
			n.Close(ctx)
		}
	}()
	site := func(cluster string, members ...ha.MemberID) *hasite.Site {
		store := memory.New() // a real program would use etcd
		for _, name := range members {
			server := servers.Server(name)
			node, err := ha.Start(ctx, ha.Config{Cluster: cluster, Name: name, Address: server.Address(), Engine: server, Store: store})
			if err != nil {
				log.Fatal(err)
			}
			nodes = append(nodes, node)
		}
		if _, err := ha.NewAdmin(store, cluster, "example").AwaitPrimary(ctx); err != nil {
			log.Fatal(err)
		}
		return hasite.New(store, cluster, "example")
	}
	north, south := site("north", "n1", "n2"), site("south", "s1", "s2")

	task, err := sdr.Start(north, south)
	if err != nil {
		log.Fatal(err)
	}
	r := task.Runner()
	r.Confirm = func(_ context.Context, question string) (bool, error) { return true, nil } // a real program would ask the operator
	fmt.Println("start:", r.Run(ctx))

	if task, err = sdr.Switchover(north, south); err != nil {
		log.Fatal(err)
	}
	fmt.Println("switchover:", task.Runner().Run(ctx))
	fmt.Println("primary site:", sdr.Query(ctx, north, south).Primary)
	// Output:
	// start: <nil>
	// switchover: <nil>
	// primary site: south
}
