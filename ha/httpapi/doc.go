// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package httpapi serves a member, or many clusters, over HTTP: health checks for load
// balancers, status and history as JSON, operations such as a switchover, and a stream of changes.
//
//	api, err := httpapi.New(httpapi.Config{Node: node, Clients: []httpapi.Client{{Name: "anna", Token: token}}})
//	if err != nil {
//		return err
//	}
//	defer api.Close()
//	return api.Serve(ctx, listener, nil)
//
// A [Handler] is an [net/http.Handler], so it can be mounted in an existing server.
// [Handler.Serve] adds timeouts and connection limits.
//
// A request never blocks the node's loop, and never waits for it. The /primary health check
// succeeds on at most one member of a cluster at a time, like [ha.LocalStatus].TakesWrites. Every
// operation requires a token or a client certificate that is listed in [Config].
//
// A load balancer may still act on an outdated health check. Writes that it sends to a former
// primary are rejected or block there.
//
// docs/reference/http.md lists the paths and limits. An OpenAPI description is served at
// /api/v1/openapi.json.
package httpapi
