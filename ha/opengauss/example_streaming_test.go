// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// This program creates a streaming cluster of three servers on one machine, and switches over. It needs an
// installation of openGauss in $GAUSSHOME. In production, each machine runs one member, and the store is etcd.
func ExampleNew() {
	if err := runStreamingCluster(); err != nil {
		log.Fatal(err)
	}
	// It prints:
	// the primary has changed: true
}

func runStreamingCluster() error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp("", "orders")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil { // if this program is root, the servers run as omm
		return err
	}
	store := memory.New()
	defer store.Close()

	members := []opengauss.Peer{
		{Member: "m1", Host: "127.0.0.1", Port: 25400}, {Member: "m2", Host: "127.0.0.1", Port: 25500}, {Member: "m3", Host: "127.0.0.1", Port: 25600},
	}
	for i, m := range members {
		engine, err := opengauss.New(opengauss.Config{
			Member: m.Member, Host: m.Host, Port: m.Port, DataDir: filepath.Join(dir, string(m.Member)),
			Peers: slices.Delete(slices.Clone(members), i, i+1),
			User:  "gausskit", Password: "Change_me_1",
			Parameters: map[string]string{"shared_buffers": "64MB", "cstore_buffers": "16MB"},
		})
		if err != nil {
			return err
		}
		defer engine.Close()
		node, err := ha.Start(ctx, ha.Config{
			Cluster: "orders", Name: m.Member, Address: fmt.Sprint(m.Host, ":", m.Port), Engine: engine, Store: store,
			Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}, // a failover loses no commit
		})
		if err != nil {
			return err
		}
		defer node.Close(ctx) // stops the server
	}

	// One member creates the database, and the others copy it.
	admin := ha.NewAdmin(store, "orders", "example")
	var before ha.ClusterStatus
	for before = range admin.Watch(ctx) {
		isCopying := func(m ha.MemberReport) bool { return m.Name != before.Primary && !m.Status.Streaming }
		if before.Writable && len(before.Members) == 3 && !slices.ContainsFunc(before.Members, isCopying) {
			break
		}
	}
	answer, err := admin.Switchover(ctx, "")
	if err != nil {
		return err
	}
	fmt.Println("the primary has changed:", answer.Primary != before.Primary)
	return nil
}
