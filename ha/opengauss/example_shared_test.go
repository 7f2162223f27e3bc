// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// runSharing runs one host of a shared-storage cluster. It starts the CM agent first and then the
// node, which starts dssserver and gaussdb. instance is the host's INST_ID.
func runSharing(ctx context.Context, store dcs.Store, instance int, name ha.MemberID, addr string) error {
	engine, err := opengauss.NewShared(opengauss.SharedConfig{
		Config:   opengauss.Config{Member: name, Host: addr, Port: 12000, DataDir: "/srv/dn", Home: "/opt/gauss"},
		DSS:      dss.Cmd{Path: "/opt/gauss/bin/dsscmd", Home: "/srv/dss"},
		Instance: instance,
	})
	if err != nil {
		return err
	}
	defer engine.Close()

	locals, err := cmagent.Locals(store, "orders", instance)
	if err != nil {
		return err
	}
	agent, err := cmagent.Listen(cmagent.Config{Path: cmagent.SocketPath("/opt/gauss"), Instances: locals})
	if err != nil {
		return err
	}
	serving, stop := context.WithCancel(context.WithoutCancel(ctx)) // the agent must outlive the servers
	served := make(chan error, 1)
	go func() { served <- agent.Serve(serving) }()

	err = ha.Run(ctx, ha.Config{
		Cluster: "orders", Name: name, Address: addr + ":12000", Engine: engine, Store: store,
		Settings: ha.Settings{Arbitration: ha.ArbitrationStorage},
	})
	stop()
	return errors.Join(err, <-served)
}

func ExampleNewShared() {
	store := memory.New() // use dcs/etcd on a real cluster
	defer store.Close()
	err := runSharing(context.Background(), store, 0, "m1", "10.0.0.1")
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Println("there is no dssserver on this machine")
	}
	// Output:
	// there is no dssserver on this machine
}
