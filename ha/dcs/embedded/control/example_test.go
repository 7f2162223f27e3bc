// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// This example checks the health of an embedded store, and connects to it.
func Example() {
	client, err := control.NewClient(control.Config{
		Cluster: "orders",
		Secret:  etcd.Secret(os.Getenv("STORE_SECRET")),
		Peers: []control.Peer{
			{Name: "m1", Host: "10.0.0.1", Port: control.DefaultPort},
			{Name: "m2", Host: "10.0.0.2", Port: control.DefaultPort},
			{Name: "m3", Host: "10.0.0.3", Port: control.DefaultPort},
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	report := client.Inspect(context.Background())
	fmt.Printf("%d of %d voters are healthy; problems: %q\n", report.Healthy, report.Voters, report.Problems)

	store, err := etcd.Dial(client.StoreConfig()) // for ha.Config or ha.NewAdmin
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()
}

// A node needs three consecutive ports.
func ExampleParsePeer() {
	peer, err := control.ParsePeer("m1=10.0.0.1")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(peer.ClientAddress(), peer.RaftAddress(), peer.ControlAddress())
	// Output: 10.0.0.1:7379 10.0.0.1:7380 10.0.0.1:7381
}
