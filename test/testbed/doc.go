// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package testbed runs a cluster of real processes for tests and demonstrations. Members can be
// killed and frozen, etcd can be stopped, and the network can be broken between any two parties.
// Writers record what was acknowledged, and checkers find what was lost.
//
// # Parts
//
//   - [Cluster]: etcd, the network, the members and the cluster's status. [Open] starts everything
//     except the members. Close leaves no process or file behind.
//   - [Real]: a member whose manager is another process of this program, next to a PostgreSQL,
//     openGauss or simulated gaussdb server. [Simulated]: a member inside this process, for
//     machines without a database. Both implement [Member].
//   - [Network]: a proxy for each pair of parties. Connections can be cut, silenced in one or both
//     directions, or slowed.
//   - [Writer] and [Client]: an application that inserts numbered rows. [Ledger] records each
//     acknowledgement with its server and time, and the writer measures the time between them.
//   - [Watcher]: continuously checks which servers accept writes.
//
// # A program that uses it
//
// A manager is this same program, started with an environment variable. main must therefore begin
// with
//
//	if testbed.IsManager() {
//		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
//	}
//
// Tests need the same lines in TestMain. The manager (see manager.go) creates an engine and a
// store, and calls ha.Start.
//
// # Promised
//
// If the testbed is killed, each manager kills its server and removes the directory. The checkers
// report only what is certain: their only assumption is that a response was true at some moment
// between request and reply.
//
// # Not promised
//
// Data may not survive a machine crash, because the caller can turn fsync off. Freezing servers,
// and killing them together with their children, needs Linux.
package testbed
