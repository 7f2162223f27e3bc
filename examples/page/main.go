// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command page runs a three-member cluster on simulated servers and serves the web page on which an
// operator monitors and controls it. It needs no installed database:
//
//	go run -C examples ./page
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/httpapi/page"
)

const token = "let-me-try-the-page"

func main() {
	listen := flag.String("listen", "127.0.0.1:8008", "host:port of the page")
	clusters := flag.Int("clusters", 1, "number of clusters")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := serve(ctx, *listen, *clusters); err != nil {
		fmt.Fprintln(os.Stderr, "page:", err)
		os.Exit(1)
	}
}

func serve(ctx context.Context, listen string, clusters int) (err error) {
	store := memory.New()
	var first *ha.Node
	for i := range clusters {
		nodes, err := startCluster(ctx, store, fmt.Sprintf("orders%d", i+1))
		if err != nil {
			return err
		}
		for _, n := range nodes {
			defer func() { err = errors.Join(err, n.Close(context.WithoutCancel(ctx))) }()
		}
		if first == nil {
			first = nodes[0]
		}
	}
	api, err := httpapi.New(httpapi.Config{
		Node: first, Store: store, OpenRead: true, Page: page.Handler(),
		Clients: []httpapi.Client{{Name: "visitor", Token: token}},
	})
	if err != nil {
		return err
	}
	defer api.Close()
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	fmt.Printf("http://%s/ shows the cluster. The token for operations is %s\n", l.Addr(), token)
	return api.Serve(ctx, l, nil)
}

// startCluster starts three members in this process.
func startCluster(ctx context.Context, store *memory.Store, cluster string) ([]*ha.Node, error) {
	servers := hatest.NewServers()
	var nodes []*ha.Node
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		server := servers.Server(name)
		n, err := ha.Start(ctx, ha.Config{
			Cluster: cluster, Name: name, Address: server.Address(), Engine: server, Store: store,
			Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
			Tags:     ha.Tags{Zone: map[ha.MemberID]string{"m1": "north", "m2": "north", "m3": "south"}[name]},
		})
		if err != nil {
			return nodes, err
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}
