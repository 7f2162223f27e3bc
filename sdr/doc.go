// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sdr implements disaster recovery between two clusters at two sites. One cluster accepts
// writes; the other replicates its data and can take over.
//
//	task, err := sdr.Switchover(north, south)
//	...
//	fmt.Print(task.Plan) // building and printing a task changes nothing
//	err = task.Runner().Run(ctx)
//
// A [Site] is one of the two clusters, together with the software that operates it:
//   - [github.com/gausskit/gausskit/sdr/hasite] is for a PostgreSQL or openGauss cluster under
//     gausskit's managers. It needs only the cluster's store.
//   - [github.com/gausskit/gausskit/sdr/omsite] is for an openGauss cluster under openGauss's own
//     tools, as with gs_sdr and gs_ddr. It runs programs on the cluster's machines.
//   - [Lost] stands for an unreachable site, and [Token] for a site that another program operates.
//
// # Tasks
//
// Each site contributes steps of package [github.com/gausskit/gausskit/plan] to a [Task]:
//   - [Start] replaces the standby site's data with a copy of the primary site.
//   - [Switchover] swaps the roles of two working sites.
//   - [Failover] promotes the standby site without the primary site's cooperation.
//   - [Return] turns the old primary site into the standby after a failover.
//   - [Stop] ends the replication.
//
// Start, Failover and Return can discard data, so they ask for confirmation through the runner's
// Confirm function. [Unfinished] finds an interrupted task, which can be resumed or undone. [Query]
// and [Monitor] report the roles, what a failover would lose (RPO), and what the standby site must
// still replay (RTO).
//
// # Promised
//
// A switchover loses no acknowledged commit: the standby site is promoted only after the primary
// site has durably stopped accepting writes and all of its WAL has arrived. When a switchover is
// undone, the standby site durably rejects it before the old site resumes writes. If it is too late
// for that, the error matches [ErrTaken]. Progress is saved at each reachable site that has a store,
// so another process can resume a task. An unreachable site ([ErrUnseen]) is never assumed to be
// stopped.
//
// # Assumed
//
// The sites have different names, and their servers can replicate from each other. No other tool
// promotes a server or changes a site's role during a task. An operator who passes a [Token]
// confirms only what the other program has done.
//
// # Not promised
//
// The package never decides to fail over: neither site can distinguish the loss of the other from a
// network partition. A failover loses the commits that the standby site has not received. A [Lost]
// site is not fenced; if it still accepts writes, the databases diverge, and [Return] discards
// those writes. The package does not redirect clients.
package sdr
