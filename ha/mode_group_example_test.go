// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

// Two of the three members of a DCF group stop, and the third continues in minority mode.
func ExampleAdmin_SetRunMode() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	store, servers := memory.New(), hatest.NewGroup("m1", "m2", "m3")
	var nodes []*ha.Node
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		node, err := ha.Start(ctx, servers.Server(name).Config("orders", store))
		if err != nil {
			log.Fatal(err)
		}
		defer node.Close(ctx)
		nodes = append(nodes, node)
	}
	admin := ha.NewAdmin(store, "orders", "example")
	for s := range admin.Watch(ctx) {
		if s.Writable && len(s.Members) == 3 && s.Group.Minority == nil {
			break
		}
	}

	fmt.Println(nodes[0].Close(ctx), nodes[1].Close(ctx))
	for s := range admin.Watch(ctx) {
		if !s.Group.Majority {
			break
		}
	}
	// The caller must know that the servers in Stopped are not running.
	answer, err := admin.SetRunMode(ctx, ha.RunModeSpec{Mode: ha.RunMinority, Stopped: []ha.MemberID{"m1", "m2"}})
	fmt.Println(answer.Primary, err, servers.Server("m3").Write(ctx, "row"))
	// Output:
	// <nil> <nil>
	// m3 <nil> <nil>
}
