// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// This program runs two instances on shared storage, and switches over. The instances must exist: package respool
// plans them on real devices, and this command creates them on one machine, with plain files as volumes:
//
//	gausskit init --cluster orders --programs "$GAUSSHOME" --storage-trial "$POOL" --port 27400
//
// In production, each machine runs one member, and the store is etcd.
func ExampleNewShared() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	store := memory.New()
	defer store.Close()
	stopped := make(chan error, 2)
	for instance, name := range []ha.MemberID{"m1", "m2"} {
		go func() {
			stopped <- runInstance(ctx, store, instance, name)
			cancel()
		}()
	}

	admin := ha.NewAdmin(store, "orders", "example")
	var before ha.ClusterStatus
	for before = range admin.Watch(ctx) {
		if before.Writable && slices.ContainsFunc(before.Members, func(m ha.MemberReport) bool { return m.Status.Streaming }) {
			break
		}
	}
	answer, err := admin.Switchover(ctx, "")
	cancel()
	if err := errors.Join(err, <-stopped, <-stopped); err != nil {
		log.Fatal(err)
	}
	fmt.Println("the primary has changed:", answer.Primary != before.Primary)
	// It prints:
	// the primary has changed: true
}

// runInstance runs one member until ctx is done. It starts the replacement of CM's agent first and then the
// node, which starts dssserver and gaussdb. instance is the member's INST_ID.
func runInstance(ctx context.Context, store dcs.Store, instance int, name ha.MemberID) error {
	dataDir, port := filepath.Join(os.Getenv("POOL"), string(name), "data"), 27400+100*instance
	home := dataDir + ".app" // each instance has its own, because the agent's socket is in it
	engine, err := opengauss.NewShared(opengauss.SharedConfig{
		Config:   opengauss.Config{Member: name, Host: "127.0.0.1", Port: port, DataDir: dataDir, Home: home},
		DSS:      dss.Cmd{Path: filepath.Join(home, "bin", "dsscmd"), Home: dataDir + ".dss"},
		Instance: instance,
		Unfenced: true, // plain files cannot fence a host, so a failover needs ha.Config.Fencer
	})
	if err != nil {
		return err
	}
	defer engine.Close()

	locals, err := cmagent.Locals(store, "orders", instance)
	if err != nil {
		return err
	}
	agent, err := cmagent.Listen(cmagent.Config{Path: cmagent.SocketPath(home), Instances: locals})
	if err != nil {
		return err
	}
	serving, stop := context.WithCancel(context.WithoutCancel(ctx)) // the agent must outlive the servers
	served := make(chan error, 1)
	go func() { served <- agent.Serve(serving) }()

	err = ha.Run(ctx, ha.Config{
		Cluster: "orders", Name: name, Address: fmt.Sprint("127.0.0.1:", port), Engine: engine, Store: store,
		Settings: ha.Settings{Arbitration: ha.ArbitrationStorage},
	})
	stop()
	return errors.Join(err, <-served)
}
