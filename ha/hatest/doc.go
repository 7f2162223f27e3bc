// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hatest supports testing programs, engines, stores and policies that work with package ha.
//
//   - [Cluster] simulates a whole cluster in virtual time on one goroutine. Tests can crash its
//     machines, partition its network, slow its disks and send it requests. Its managers use the
//     real ha.Decide; everything else is simulated.
//   - [RunSeed] injects random faults, [RunSchedule] injects a given list of faults, and [Play]
//     runs a script. All three check the rules of package ha after every event. A failing random
//     run is minimized and traced; see [Explain].
//   - [TestDCS] and [TestEngine] are conformance suites for stores and engines.
//   - [Servers] simulates database servers, for running real nodes without a database: with
//     streaming replication, as a DCF group, or on shared storage. It works inside testing/synctest.
//
// [Rules] lists the checked rules with the codes that identify them in errors, and [RuleOf] returns
// the rule that an error refers to. In summary:
//
//   - Two servers never accept writes at once, and none does so without the leader lock.
//   - Each term is assigned once.
//   - Writes that standbys acknowledged are never lost. Any other loss is within the
//     configured limit and is recorded. A switchover loses nothing.
//   - Data of another database is left untouched.
//   - Operator requests are obeyed.
//   - Once all faults have ended, the cluster recovers within a bounded time.
//   - Decisions are deterministic, perform only the actions and transitions that the current state
//     allows, and do not busy-loop.
//
// The same options and commands always produce a byte-identical trace.
//
// The simulation assumes that clocks drift by at most one percent, that an immediate stop of a
// responsive server takes at most 200 ms, and that a watchdog fires when a manager is dead or
// frozen, unless [Options] disables it.
//
// It does not model disks that falsely report a flush, two managers with the same name, two servers
// that choose the same timeline, changes to a member's tags, or clocks that stop while a machine is
// suspended.
package hatest
