// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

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

// The site south becomes the standby of north, and then the two swap roles.
func Example() {
	ctx, servers := context.Background(), hatest.NewServers()
	sites := map[string]sdr.Site{}
	for _, name := range []string{"north", "south"} {
		member := ha.MemberID(name + "1")
		server, store := servers.Server(member), memory.New() // a real program would use a database and etcd
		node, err := ha.Start(ctx, ha.Config{Cluster: name, Name: member, Address: server.Address(), Engine: server, Store: store})
		if err != nil {
			log.Fatal(err)
		}
		defer node.Close(ctx)
		if _, err := ha.NewAdmin(store, name, "example").AwaitPrimary(ctx); err != nil {
			log.Fatal(err)
		}
		sites[name] = hasite.New(store, name, "example")
	}
	north, south := sites["north"], sites["south"]

	run := func(task sdr.Task, err error) {
		if err != nil {
			log.Fatal(err)
		}
		runner := task.Runner()
		runner.Confirm = func(context.Context, string) (bool, error) { return true, nil } // a real program would ask the operator
		if err := runner.Run(ctx); err != nil {
			log.Fatal(err)
		}
		fmt.Printf("after %s: %s is the primary site\n", task.Plan.Name, sdr.Query(ctx, north, south).Primary)
	}
	run(sdr.Start(north, south))
	run(sdr.Switchover(north, south))
	// Output:
	// after start disaster recovery from north to south: north is the primary site
	// after switchover from north to south: south is the primary site
}
