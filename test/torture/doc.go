// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command torture injects faults into three real PostgreSQL servers for a given time, and checks
// that package ha keeps its guarantees. With -engine opengauss it uses the openGauss in GAUSSHOME
// or, if that is not set, the simulated gaussdb.
//
//	go run -C test ./torture -duration 10m -mode quorum -seed 7
//	go run -C test ./torture -duration 10m -mode lease -store embedded
//
// Each of the three members has a manager process and a server, and they coordinate through an etcd
// inside this program. Every connection between two parties (members, etcd, clients) passes through
// a proxy for that pair. An application writes numbered rows to whichever server accepts them.
// Three more clients each stay with one member, like a forgotten client of a former primary. All
// acknowledgements are recorded in a ledger. A watcher checks hundreds of times per second which
// servers accept writes, bypassing the proxies.
//
// The seed then selects faults, in rounds of one to three: killing (SIGKILL) or freezing (SIGSTOP)
// a server, a manager or both; connections that are cut, slow, or silent in one or both directions;
// an isolated member; a machine that vanishes; an etcd restart; switchovers; and member restarts.
// After each round the application must be able to write again. After most rounds the cluster must
// also recover fully by itself, with every acknowledged row.
//
// With -store embedded each member has a node of the embedded store instead. The
// nodes are killed, frozen and wiped. When a member is isolated or vanishes, the same happens to
// its node. The fault that stops etcd kills all three nodes.
//
// # Calm
//
// With -calm only transient problems occur, and no failover is allowed. The settings are those of
// ha.Balanced. For one minute, each packet on each connection is lost with probability 0.2. Then
// each component pauses for 1.5 s, one at a time, in an order that the seed selects: each member's
// server, its manager and both (SIGSTOP), and the network of each member, of etcd, of the
// application and of all parties. This repeats until the time is up. Any change of term is a
// failure. Proxies cannot drop packets from a stream; etcdtest.Proxy.Lose describes what they do
// instead, and why it is no less severe. With -defaults the members have the default settings, and the
// pauses last 0.4 s:
//
//	go run -C test ./torture -calm -defaults=false -mode quorum -duration 10m
//	go run -C test ./torture -calm -defaults=true -mode lease -duration 10m
//
// # What is judged
//
//   - No acknowledged row is lost: Durability.K is 1.
//   - In lease mode, the watcher never sees two servers accept writes at the same time. In quorum
//     mode (-mode quorum) a former primary may accept writes as long as it acknowledges none, so
//     this is counted but is not a failure.
//   - No server acknowledges a row after its successor has acknowledged one.
//   - In quorum mode, registers that are read and written on current and former primaries are
//     linearizable, as checked by porcupine (github.com/anishathalye/porcupine). This applies to
//     reads that commit, and therefore wait for the synchronous standbys like writes. A plain
//     SELECT on a former primary may return an old value. Operations without a response may or may
//     not have happened. Violations are shown in register-N.html next to the logs.
//   - At the end, all three members hold the same rows.
//   - No manager exits unexpectedly.
//
// # The hole of lease mode
//
// Lease mode assumes that a manager runs as long as its server is writable (see the package comment
// of ha), or that a guard stops the server (package ha/guard). In a normal run all members have
// guards, so two servers may be writable at once for at most 0.2 s. The rest of this section
// applies only to the test without guards. Killing or freezing only a manager breaks the
// assumption. So does freezing a whole machine for longer than its lease, because its server
// resumes before its manager can stop it. The effects are counted separately. To avoid hiding other
// bugs, an effect is tolerated only if it involves that manager's own server, occurs after the
// earliest possible expiry of the lease, and occurs while the manager is absent or has just
// returned.
//
// In this window two servers are writable, and even synchronous replication does not protect what
// the former primary acknowledges. A standby that has reported its position for the election keeps
// receiving and confirming WAL from the former primary until it follows the new one.
// TestHoleOfLeaseMode demonstrates both effects, and TestGuardClosesTheHole shows that guards
// prevent them.
//
// # Where to start reading
//
// run.go drives a run, faults.go and inflict.go inject the faults, and duties.go, register.go and
// result.go evaluate the result. The members, network, writers and watcher come from package
// testbed.
package main
