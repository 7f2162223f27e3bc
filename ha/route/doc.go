// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package route tracks which member of a cluster is the primary, and which standbys can serve reads.
// It is the common part of the pgx pools in [github.com/gausskit/gausskit/ha/client] and the TCP
// proxy in [github.com/gausskit/gausskit/ha/proxy]. Use it directly to integrate another driver.
//
// A [Router] keeps one HTTP request open to the manager of each member, which responds as soon as
// its [Report] changes. The router uses the primary with the highest term, and closes the
// connections to a former primary itself. It needs no access to the store, and connects only to
// configured addresses.
package route
