// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// This example runs one of the three nodes of a store. Package control connects to it.
func Example() {
	helper := embedded.Helper() // call this first in main: in the node's process it does not return
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	node, err := helper.Launch(ctx, control.Config{
		Cluster: "orders",
		Name:    "m1",
		Dir:     "/var/lib/gausskit/store",
		Secret:  etcd.Secret(os.Getenv("STORE_SECRET")),
		Peers: []control.Peer{
			{Name: "m1", Host: "10.0.0.1", Port: control.DefaultPort},
			{Name: "m2", Host: "10.0.0.2", Port: control.DefaultPort},
			{Name: "m3", Host: "10.0.0.3", Port: control.DefaultPort},
		},
	}, zap.NewNop())
	if err != nil {
		log.Fatal(err)
	}
	<-ctx.Done()
	node.Detach() // the node keeps running, and the next Launch takes it over
}
