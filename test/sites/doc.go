// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sites contains only tests. They run a primary and a standby openGauss cluster, and
// simulate power failures of single hosts and whole sites. Each member has its own host (see
// package hostlab), and each site has its own etcd.
//
// The servers are simulated, unless GAUSSHOME points to a real installation.
//
//	go test -C test -tags long -timeout 1h ./sites
package sites
