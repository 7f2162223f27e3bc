// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package metrics exports a member's state and activity to Prometheus.
//
//	registry.MustRegister(metrics.New(node))
//
// Without a registry of your own, serve the metrics directly:
//
//	http.Handle("GET /metrics", metrics.Handler(node))
//
// Values are read from the node's memory during a scrape. A scrape never waits for the store
// or the server, and there is no background work. Names follow the Prometheus conventions;
// docs/reference/http.md lists them.
package metrics
