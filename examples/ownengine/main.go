// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command ownengine runs three managers on a minimal ha.Engine, and switches over.
//
// Start reading at engine.go. main_test.go runs the conformance suite on that engine.
package main

import (
	"context"
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	store, net := memory.New(), newNetwork("m1", "m2", "m3")
	for name, s := range net.servers {
		node, err := ha.Start(ctx, ha.Config{Cluster: "toy", Name: name, Address: s.address(), Engine: engine{s}, Store: store})
		if err != nil {
			return err
		}
		defer node.Close(ctx)
	}
	admin := ha.NewAdmin(store, "toy", "example")
	var before ha.ClusterStatus
	for before = range admin.Watch(ctx) { // a manager joins the cluster after Start has returned
		if before.Writable && len(before.Members) == len(net.servers) {
			break
		}
	}
	if err := net.servers[before.Primary].write("order 1"); err != nil {
		return err
	}
	answer, err := admin.Switchover(ctx, "")
	if err != nil {
		return err
	}
	fmt.Println("another member is the primary:", answer.Primary != before.Primary)
	fmt.Println("it has the row:", net.servers[answer.Primary].has("order 1"))
	return nil
}
