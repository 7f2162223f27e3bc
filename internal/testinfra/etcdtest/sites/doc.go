// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sites contains only tests. They run two openGauss clusters, one of which follows the
// other, with a host for each member (package hostlab) and an etcd for each site. Single hosts and
// whole sites lose power.
//
// The servers are simulated, unless GAUSSHOME points to a real installation.
package sites
