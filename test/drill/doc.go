// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package drill tests gausskit as a black box, by subjecting a cluster to operator actions and
// machine failures. It uses only the gausskit command, member files, a store and database
// servers, each on a host of its own (a network namespace), so it can test any build.
//
// The drill draws scenarios at random while an application writes. Throughout, it checks that:
//
//  1. every acknowledged row is on the primary, and after each scenario every table has the
//     same checksum on all members; on PostgreSQL the oracle of package untidy finds no difference;
//  2. "gausskit status --check" fails and names the cause when writes have been blocked for ten
//     seconds, and passes when the cluster is healthy;
//  3. a healthy primary is neither replaced nor restarted, and the WAL on disk stays bounded.
//
// See docs/internals/drill.md.
package drill
