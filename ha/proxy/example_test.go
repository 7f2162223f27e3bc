// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"context"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
)

// This example forwards the connections on port 5000 to the current primary.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	p, err := proxy.New(proxy.Config{Route: route.Config{
		Members: []route.Member{{Address: "db1:5432"}, {Address: "db2:5432"}, {Address: "db3:5432"}},
	}})
	if err != nil {
		log.Fatal(err)
	}
	defer p.Close()
	listener, err := net.Listen("tcp", "localhost:5000")
	if err != nil {
		log.Fatal(err)
	}
	if err := p.Serve(ctx, listener, route.Write); err != nil {
		log.Print(err)
	}
}
