// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// This example runs the agent that dssserver and gaussdb connect to on one host of a
// resource-pooling cluster.
func Example() {
	store := memory.New() // use dcs/etcd on a real cluster
	defer store.Close()
	home, err := os.MkdirTemp("", "home") // GAUSSHOME
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(home)
	if err := os.Mkdir(filepath.Join(home, "bin"), 0o700); err != nil {
		fmt.Println(err)
		return
	}

	dss, _ := cmagent.NewGroup(store, "shop", cmagent.ResourceDSS)
	dms, _ := cmagent.NewGroup(store, "shop", cmagent.ResourceDMS)
	agent, err := cmagent.Listen(cmagent.Config{
		Path:      cmagent.SocketPath(home),
		Instances: []cmagent.Local{{Group: dss, ID: 0}, {Group: dms, ID: 0 + cmagent.DMSOffset}},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- agent.Serve(ctx) }()
	// Now start dssserver, then gaussdb.

	stop()
	fmt.Println("served:", <-done)
	// Output: served: <nil>
}

// A failed member is fenced from the storage before it is removed from the group.
func ExampleGroup_Expel() {
	store := memory.New()
	defer store.Close()
	ctx := context.Background()
	dms, _ := cmagent.NewGroup(store, "shop", cmagent.ResourceDMS)
	for id := range uint32(2) {
		_ = dms.Admit(ctx, cmagent.Instance{Node: id, CMInstance: 20001 + id, ID: cmagent.DMSOffset + id, Status: cmagent.StatusOnline})
	}
	_, _ = dms.Lock(ctx, cmagent.LockReformer, 6001) // instance 6001 becomes the primary

	err := dms.Expel(ctx, 6001, func(ctx context.Context) error {
		return nil // call dss.Cmd.Fence here; it returns nil only if fencing is confirmed
	})
	_, code, _ := dms.Owner(ctx, cmagent.LockReformer)
	fmt.Println(err, code)
	// Output: <nil> no owner
}
