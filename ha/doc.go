// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package ha keeps one database of a cluster writable, and never two. It is the high
// availability of openGauss and PostgreSQL as a library: your program runs a [Node] beside
// each database server, and the nodes elect the primary.
//
//	node, err := ha.Start(ctx, ha.Config{
//		Cluster: "orders", Name: "m1", Address: "10.0.0.1:5432",
//		Engine: engine, // postgres.New or opengauss.New
//		Store:  store,  // etcd.Dial
//		Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
//	})
//	if err != nil {
//		return err
//	}
//	// A health check says yes while node.Status().TakesWrites.
//	return node.Wait(ctx) // when ctx ends, another member takes over
//
// For programs that run a cluster:
//
//   - [Start] runs a [Node] beside a member's server, with a [Config], and [Node.Wait]
//     ends it in order. [Run] does both.
//   - [Node.Status], [Events] and [Node.PrimaryContext] tell the program who is primary.
//   - [Admin] gives orders, shows each as a [Plan] first, and lists alarms.
//   - [Policy], [Hook], [Probe], [Watchdog] and [Fencer] influence promotions.
//
// For authors of engines and stores:
//
//   - [Engine] is what a database must be able to do; optional abilities are
//     interfaces beside it, such as [SyncSetter].
//   - dcs.Store is what a coordination store must be able to do.
//   - hatest.TestEngine and hatest.TestDCS check both.
//
// For simulators, and programs with a loop of their own:
//
//   - [Decide] makes each decision, as a pure function of an [Input].
//   - [Transition] and [Duties] are its tables, [Mermaid] draws them.
//   - [MakePlan], [StatusOf] and [ChooseParent] are pure as well.
//   - Package hatest runs whole clusters in virtual time.
//
// # How it works
//
//	engine --> Observation --+
//	                         +--> Decide (pure) --> Decision --> engine, store
//	store  --> Cluster ------+
//
// A node manages its server through the engine, and agrees with the other nodes through
// the store. Together they elect a primary, restart a server that crashed, fail over when
// the primary is lost, carry out switchovers, and make standbys of former primaries.
//
// # Guarantees
//
// In every term one member holds the grant, a record bound to a lease.
//
//   - R1: only the holder of the grant may have a writable server, and it stops that
//     server before the lease can end: [Settings].Margin earlier, by its own monotonic
//     clock, counted from when the last successful renewal was sent.
//   - R2: a term is given once; each promotion carries its term.
//   - R3: a node reads the grant again, linearizably, as the last step before
//     it promotes or starts a server as primary.
//   - R4: a member that comes back and finds another holder never becomes
//     writable; it is rejoined.
//
// With [Durability].K of 1 or more a failover loses no acknowledged write, under the
// assumptions below: an election waits until it has seen enough of the synchronous set.
// With asynchronous replication a failover loses what the promoted member had not
// received; [Reign].Behind says how much that was at least.
//
// In quorum mode ([Durability].Quorum) the standbys decide, not the lease. A former
// primary may stay writable, but cannot acknowledge a write: before another member is
// elected, all but K-1 of its synchronous standbys have stopped receiving from it for
// good. Instead of R1:
//
//   - Q1: after a server has become writable in a term, no server of an
//     earlier term acknowledges a write.
//
// Of the assumptions below, that needs only a linearizable store, and sessions that wait
// for their confirmations: no clocks, and no running node.
//
// With [ArbitrationDCF] and [ArbitrationStorage] the database itself decides who is
// primary, and the nodes record it: each term of the database is recorded once at most,
// and never an older one after a newer. No lease guards the writes, so servers go on when
// the store is lost. The way out of a lost majority ([Admin.SetRunMode]) relies on what
// the operator says about members whose nodes are not running. A member that cannot be
// fenced at a shared storage keeps its lock: there is no primary until its node is back.
//
// No server of a standby cluster ([Config].Source) accepts writes until
// [Admin.PromoteCluster]. Nothing promotes a cluster by itself: the two clusters have two
// stores, so only the operator can know that the other one has stopped.
//
// # Assumptions
//
//   - The store is linearizable and never ends a lease early.
//   - Clocks of members and store run at rates within one percent of each
//     other; their offsets and jumps do not matter. Wall clocks decide when pauses,
//     downtimes and schedules begin and end, and nothing about safety.
//   - A stop of the server takes effect within Margin, or the operating
//     system kills it within Margin.
//   - The node runs as long as its server is writable. A node that is killed or frozen
//     cannot stop its server when the lease ends; only a watchdog closes that gap
//     ([Config].Watchdog, package ha/guard). Without one, two servers are writable for a
//     while, and what the former primary acknowledges after the end of its lease can be
//     lost, even with Durability.K of 1 or more: a standby that has reported its position
//     for the election goes on confirming writes of the former primary until it follows
//     the new one. A node that is started again finds its server, and takes it over or
//     stops it.
//
// # No guarantees
//
// Reads on a former primary may be old. A pause ([Admin.Pause]) stops automatic changes,
// not the protection: a primary that cannot renew its lease still stops.
//
// # Shadow mode
//
// With [Config].Shadow nodes run beside another manager, such as Patroni or CM, and only
// watch, until [Admin.TakeOver]. Of their engines they call nothing but Observe, and
// what is about files beside the data ([Claimer], [NoteKeeper]); in the store they write
// nothing but their own session, status and journal.
//
// The journal, in [ClusterStatus].Shadow and [Events].Shadowed, says
// what they would have done and when, with a verdict on each member, and what the other
// manager did instead, and how much later. It does not claim that a promotion would have
// succeeded.
package ha
