// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package monitor polls many clusters, analyzes them, and recovers those that have automatic
// recovery enabled. The service package runs a monitor from a configuration file.
//
//	m, err := monitor.New(monitor.Config{Store: store, Drivers: drivers, Settings: monitor.Settings{
//		Clusters: []monitor.ClusterSettings{{Name: "orders", Seeds: []string{"db1:5432"}, Recover: true}},
//	}})
//	...
//	go m.Run(ctx)
//	plan, err := m.As("alice").Plan(ctx, "orders", recovery.Request{Operation: recovery.Switchover})
//
// Several instances can share a store. All of them poll, and the one that holds a lease is active.
// Only the active instance changes clusters and records. Each step of an operation begins with a
// write that requires the lease, and the next active instance resumes an unfinished operation. If
// an instance loses its lease, a statement that it has already sent to a server may still execute.
//
// Polling and analysis continue while the store is unavailable; operations do not.
package monitor
