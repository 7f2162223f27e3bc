// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package control configures, inspects and connects to the embedded store without
// linking etcd's server. Package embedded runs the nodes.
//
// Every node listens on three consecutive ports, all with mutual TLS: etcd's client
// port, etcd's peer port, and a control port. The control port answers even when the
// node has no data or the store has no majority. A [Client] uses it to find a working
// node and to run the operations of `gausskit store`:
//
//	client, err := control.NewClient(control.Config{Cluster: "orders", Peers: peers, Secret: secret})
//	...
//	report := client.Inspect(ctx)
//	store, err := etcd.Dial(client.StoreConfig())
package control
