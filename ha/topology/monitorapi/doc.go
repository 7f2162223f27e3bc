// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package monitorapi serves a [monitor.Monitor] over HTTP: the web page at /, the JSON API under
// /api/v1/, Prometheus metrics at /metrics, and the paths for Orchestrator and Ham4DB scripts under
// /api/.
//
//	api, err := monitorapi.New(monitorapi.Config{Monitor: m, Clients: clients})
//	if err != nil {
//		return err
//	}
//	return api.Serve(ctx, listener, nil)
//
// Authentication, limits and the error format are the same as in package httpapi. Each monitor
// instance serves read requests from its own polling results, and forwards changes to the active
// instance. docs/reference/monitor-api.md lists the paths and the metrics.
package monitorapi
