// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package proxy forwards TCP connections to the primary or the standbys of a gausskit cluster. The
// command gausskit proxy runs it; docs/deploy/proxy.md is the manual.
//
// The proxy uses a [route.Router] to track the primary with the highest term. It closes the
// connections to a former primary, and makes new connections wait until there is a primary. It then
// releases them a few at a time. It examines only the start of a session, to recognize cancel requests
// and the end of the login, so TLS and all authentication methods pass through.
package proxy
