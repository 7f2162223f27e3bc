// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route_test

import (
	"context"
	"fmt"
	"log"
	"net/http/httptest"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/route"
)

// This example asks the managers where to send writes.
func Example() {
	ctx := context.Background()
	server, store := hatest.NewServers().Server("m1"), memory.New() // a real program would use a database and etcd
	node, err := ha.Start(ctx, ha.Config{Cluster: "orders", Name: "m1", Address: server.Address(), Engine: server, Store: store})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close(ctx)
	if _, err := ha.NewAdmin(store, "orders", "example").AwaitPrimary(ctx); err != nil {
		log.Fatal(err)
	}
	api, err := httpapi.New(httpapi.Config{Node: node})
	if err != nil {
		log.Fatal(err)
	}
	manager := httptest.NewServer(api)
	defer manager.Close()
	defer api.Close()

	// An application needs only the rest, and lists all members.
	router, err := route.New(route.Config{Members: []route.Member{{Address: "db1:5432", Manager: manager.URL}}})
	if err != nil {
		log.Fatal(err)
	}
	defer router.Close()
	target, err := router.Await(ctx, route.Write) // Dial also opens the connection
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("writes go to", target.Address)
	// Output: writes go to db1:5432
}
