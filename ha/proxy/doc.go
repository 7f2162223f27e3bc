// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package proxy forwards TCP connections to the primary or the standbys of a gausskit cluster. The
// command gausskit proxy runs it; docs/deploy/applications.md#the-proxy is the manual.
//
// The proxy uses a [route.Router] to track the primary with the highest term. It closes the
// connections to a former primary, and makes new connections wait until there is a primary. It reads
// only a client's first packets, to recognize cancel requests, so TLS and all authentication methods
// pass through.
package proxy
