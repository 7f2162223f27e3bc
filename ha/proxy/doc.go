// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package proxy forwards TCP connections to the primary or the standbys of a gausskit cluster. The
// command gausskit proxy runs it; docs/proxy.md is the manual.
//
// The proxy follows the highest term with a [route.Router]. It closes the connections to a former
// primary, and holds new ones until there is a primary. It does not parse the protocol, so TLS and
// all authentication methods pass through.
package proxy
