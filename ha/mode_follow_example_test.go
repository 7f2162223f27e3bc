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

// This example switches over between two sites, each with its own store. At first the site "south"
// follows "north". After the switchover, "south" accepts the writes.
func ExampleAdmin_FollowCluster() {
	ctx := context.Background()
	servers := hatest.NewServers()
	var nodes []*ha.Node
	defer func() {
		for _, n := range nodes {
			n.Close(ctx)
		}
	}()
	site := func(cluster string, source *ha.Source, members ...ha.MemberID) *ha.Admin {
		store := memory.New()
		for _, name := range members {
			server := servers.Server(name)
			node, err := ha.Start(ctx, ha.Config{
				Cluster: cluster, Name: name, Address: server.Address(), Engine: server, Store: store, Source: source,
			})
			if err != nil {
				log.Fatal(err)
			}
			nodes = append(nodes, node)
		}
		return ha.NewAdmin(store, cluster, "example")
	}
	north := site("north", nil, "n1", "n2")
	if _, err := north.AwaitPrimary(ctx); err != nil {
		log.Fatal(err)
	}
	south := site("south", &ha.Source{Cluster: "north", Addresses: []string{"n1:5432", "n2:5432"}}, "s1", "s2")
	for s := range south.Watch(ctx) {
		if s.Source != nil && s.Source.Streams {
			break
		}
	}

	answer, err := north.FollowCluster(ctx, ha.FollowSpec{Source: ha.Source{Cluster: "south", Addresses: []string{"s1:5432", "s2:5432"}}})
	fmt.Println("north follows:", answer.Code, err) // north no longer accepts writes
	answer, err = south.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End})
	fmt.Println("south accepts writes:", answer.Code, err)
	// Output:
	// north follows: done <nil>
	// south accepts writes: done <nil>
}
