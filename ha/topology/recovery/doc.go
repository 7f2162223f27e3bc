// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package recovery plans and executes changes to a cluster that has no manager of its own:
// failover, switchover, and the repair of replicas and former primaries. Package monitor runs it
// as a service.
//
// Planning has no side effects. [Cluster.Plan] turns a [Request] into a [Plan] with its steps,
// risks and possible data loss, and [Cluster.Needs] lists the requests that a cluster's state calls
// for. A [Runner] executes a plan as a [Job], which it saves before each step so that another
// process can resume it.
//
// # Guarantees
//
// Unless a request is forced or the [Policy] allows it:
//
//   - A replica is promoted only after the old primary was fenced, or after enough synchronous
//     replicas were detached that the old primary cannot acknowledge commits.
//   - The new primary has everything that the detached replicas had received, unless a replica
//     cannot pass it on. Their positions are read after they were detached.
//   - The known loss is within the [LossLimit].
//   - [Plan].NoLoss is set only if the new primary provably has every acknowledged commit.
//   - No operation discards data that may be the only copy of an acknowledged commit.
//
// # Assumptions
//
// These guarantees assume that the primary's synchronous replication settings have not changed
// since its last successful probe, and that no session bypasses them. They also assume that every
// server that acknowledges commits has been discovered or is named in those settings.
package recovery
