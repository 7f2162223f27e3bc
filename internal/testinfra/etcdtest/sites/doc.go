// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sites has no code of its own, only tests: two clusters of openGauss, of
// which one follows the other, with a host for each member (package hostlab) and an
// etcd for each site. Hosts lose their power, and a site goes as a whole.
//
// The servers are simulated, or the real ones that GAUSSHOME names.
package sites
