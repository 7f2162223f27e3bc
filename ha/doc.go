// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package ha provides high availability for openGauss and PostgreSQL as a library. It keeps one
// server of a cluster writable, and never lets two servers acknowledge writes. Your program runs a
// manager, a [Node], next to each database server, and the managers elect the primary.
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
//	// A health check should succeed while node.Status().TakesWrites is true.
//	return node.Wait(ctx) // when ctx is done, another member takes over
//
// # What a program needs
//
// The package exports many names, but a program that runs a cluster needs about a dozen:
//
//   - Run a member: [Start] starts a [Node] from a [Config], and [Node.Wait] shuts it down
//     gracefully. [Run] does both. [Settings] holds the timeouts and the [Durability].
//   - Find the primary: [Node.Status], [Node.PrimaryContext] and [Events].
//   - Operate the cluster: [NewAdmin] returns an [Admin], which reports the [ClusterStatus] and
//     its alarms, requests switchovers, and previews each request as a [Plan].
//   - Influence promotions: [Policy], [Hook], [Probe], [Watchdog] and [Fencer].
//
// To add a database, implement [Engine]; optional capabilities are separate interfaces, such as
// [SyncSetter]. To add a store, implement dcs.Store. hatest.TestEngine and hatest.TestDCS are the
// conformance tests for both.
//
// Most other names belong to the state machine or to the records in the store. The last section
// lists them, and programs that use a [Node] can skip them.
//
// # How it works
//
//	engine --> Observation --+
//	                         +--> Decide (pure) --> Decision --> engine, store
//	store  --> Cluster ------+
//
// A manager controls its server through the engine, and coordinates with the other managers through
// the store. Together they elect a primary, restart crashed servers, fail over when the primary is
// lost, perform switchovers, and rejoin former primaries as standbys.
//
// # Terms
//
//   - A member is one named copy of the database, with its server and its manager.
//   - A manager ([Node]) supervises one member's server. A DCF node, in contrast, is a server
//     as a participant of its group.
//   - The leader lock ([Grant]) is the record that names the member that may be primary. It is
//     bound to the lease of the manager that holds it. Each acquisition starts a new [Term].
//   - The term record ([Reign]) describes the latest term: its primary, its timeline and
//     how it ended. It outlives the leader lock.
//   - A promise is a standby's vote in quorum mode: it reports its final WAL position
//     and accepts no more WAL from the old primary.
//   - A pledge is a manager's confirmation that it will not become primary for a limited
//     time. With [Settings].FailSafe, pledges from all other members let a primary keep
//     running while the store is unreachable.
//   - A request ([Order]) is an operator's command, such as a switchover or a pause.
//
// # Guarantees
//
// In each term, one member holds the leader lock.
//
//   - R1: only the holder of the leader lock may have a writable server. It stops that server
//     [Settings].Margin before the lease can expire, measured on its own monotonic clock
//     from the time that it sent the last successful renewal.
//   - R2: each term is assigned once, and each promotion carries its term.
//   - R3: a manager rereads the leader lock, linearizably, as the last step before it promotes
//     a server or starts one as primary.
//   - R4: a member that returns and finds another holder never becomes writable. It
//     rejoins as a standby.
//
// With [Durability].K of 1 or more, a failover loses no acknowledged write under the assumptions
// below, because an election waits for the positions of enough members of the synchronous set. With
// asynchronous replication, a failover loses the WAL that the promoted member had not received.
// [Reign].Behind is a lower bound for that loss.
//
// In quorum mode ([Durability].Quorum) the standbys decide which member is primary, not the lease.
// A former primary may stay writable but cannot acknowledge a write: before another member is
// elected, all but K-1 of its synchronous standbys have permanently stopped receiving WAL from it.
// Q1 replaces R1:
//
//   - Q1: after a server has become writable in a term, no server of an
//     earlier term acknowledges a write.
//
// Q1 requires only a linearizable store, and database sessions that wait for synchronous
// confirmation. It depends neither on clocks nor on a running manager.
//
// With [ArbitrationDCF] and [ArbitrationStorage] the database elects its own primary, and the
// managers record the result. Each term of the database is recorded at most once, and never after a
// newer one. No lease protects the writes, so servers keep running when the store is lost. Recovery
// from a lost majority ([Admin.SetRunMode]) trusts the operator's statement about members whose
// managers are not running. On shared storage, a member that cannot be fenced keeps its lock, so
// there is no primary until its manager returns.
//
// No server of a standby cluster ([Config].Source) accepts writes until [Admin.PromoteCluster] is
// called. A cluster is never promoted automatically: the two clusters use separate stores, so only
// the operator can know that the other one has stopped.
//
// # Assumptions
//
//   - The store is linearizable and never expires a lease early.
//   - The clock rates of the members and the store differ by at most one percent. Wall clocks
//     do not decide which member may write. They time pauses, downtimes and schedules. They also
//     decide whether a rejoin may discard commits that no shared record orders, as after a forced
//     failover; writes within the offset between the hosts' clocks can then be discarded.
//   - A server stops within Margin, or the operating system kills it within Margin.
//   - The manager runs as long as its server is writable. A killed or frozen manager cannot stop its
//     server when the lease expires; only a watchdog closes that gap ([Config].Watchdog, package
//     ha/guard). Without a watchdog, two servers are writable for a while, and writes that the former
//     primary acknowledges after its lease has expired can be lost, even with Durability.K of 1 or
//     more. This is because a standby that has reported its position for the election keeps
//     confirming the former primary's writes until it follows the new primary. A restarted manager
//     finds its server, and either adopts or stops it.
//
// # What is not guaranteed
//
// Reads on a former primary may be stale. A pause ([Admin.Pause]) suspends automatic changes, but
// not the safety rules: a primary that cannot renew its lease still stops.
//
// # Panics
//
// A [Node] recovers from a panic in the code that its [Config] supplies, so the other managers in the
// process keep running. It logs the stack, raises [AlarmPanicRecovered], and continues:
//
//   - A call of the engine, the store or the watchdog has failed, and may have taken effect (see
//     [Uncertain]). The manager will call it again, so it must release its locks with defer.
//   - A [Hook] has vetoed, a [Fencer] has not fenced, and the verdict of a [Probe] is unknown.
//   - [DefaultPolicy] replaces a [Policy] for that comparison.
//   - [Events] lose only that call.
//
// The guarantees above hold as they do after an error. In particular, they assume that Engine.Stop
// works, or that a watchdog stops the server. An [Admin] returns a panic of the store as an error.
// A panic is not recovered during [Start], in a zap core, or on a goroutine that your code has started.
//
// # Shadow mode
//
// With [Config].Shadow, managers run alongside another HA tool, such as Patroni or CM, and only
// observe until [Admin.TakeOver]. They call only the engine's Observe and the methods that handle
// files outside the data ([Claimer], [NoteKeeper]). In the store they write only their own session,
// status and journal.
//
// The journal, in [ClusterStatus].Shadow and [Events].Shadowed, records what the managers would
// have done and when, with a verdict on each member. It also records what the other tool did, and
// how much later. It does not claim that a promotion would have succeeded.
//
// # The state machine
//
// These names are for simulators, debugging tools and programs with their own event loop:
//
//   - [Decide] makes each decision, as a pure function from an [Input] ([Self], [View], [Outcome])
//     to a [Decision] ([Action], [Lane]). A [Record] stores both for replay.
//   - [Machine] is the memory between two decisions. Treat it as opaque. Its parts are marked as
//     deprecated, so that documentation tools fold them; they will not be removed.
//   - [Transition] and [Duties] are the tables of states and triggers, and [Mermaid] draws them.
//   - [Cluster] holds the records in the store, and [Keys] names them.
//   - [MakePlan], [StatusOf] and [ChooseParent] are also pure.
//
// Package hatest runs whole clusters in virtual time.
package ha
