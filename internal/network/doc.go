// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package network groups the packages for connections between hosts and from clients: certificates, name resolution, HTTP,
// dead links and connection pools.
//
// A request that travels through the store belongs with internal/exchange instead.
package network
