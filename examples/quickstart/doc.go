// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command quickstart demonstrates gausskit in one terminal: a three-member cluster survives a
// series of failures.
//
//	go run -C examples ./quickstart
//
// It starts an embedded etcd and three members, each managed by a node of package ha. If the
// PostgreSQL server programs are installed, the members are real servers and each node runs in its
// own process, so kill -9 is real. Otherwise they are simulated servers inside this program. With
// -engine opengauss the members use the openGauss installation in GAUSSHOME. If that is not set,
// they use the simulated gaussdb, which also runs as real processes and is built with the go
// command inside a clone of the project.
//
// A writer continuously inserts numbered rows and records which ones were acknowledged, while a
// watcher checks many times a second which servers accept writes. The steps are:
//
//  1. a primary is elected
//  2. a planned switchover to a named standby
//  3. SIGSTOP of the primary's manager for longer than its lease TTL: writes
//     continue (quorum mode)
//  4. etcd is stopped for a while: writes continue, no member is promoted, and
//     each member reports since when the store has been unreachable (quorum mode)
//  5. kill -9 of the primary's server
//  6. kill -9 of the primary's server and its manager together
//  7. the old primary returns and rejoins
//  8. a pause, during which nothing happens automatically
//  9. the end of the pause
//  10. all members are compared
//
// The program ends by printing a table. It exits with 0 only if every step succeeded within the
// time that the settings guarantee, two members never acknowledged writes at the same time, and no
// write protected by the durability setting was lost. Otherwise it exits with 1, or with 2 for an
// invalid flag and 130 after an interrupt. It never leaves a process behind, and leaves files only
// with -keep.
//
// # Two primaries
//
// To detect split brain, the program runs one extra client per member. It writes only to that
// member, like a client that is unaware of a failover. In both modes it is a failure if a member
// acknowledges a row after its successor has acknowledged one. In quorum mode (-mode quorum, the
// default), two members may briefly be writable, because only one of them gets acknowledgements
// from the standbys; this is counted but is not a failure. In lease mode (-mode lease) it is a
// failure.
//
// # Where to start reading
//
// walk.go contains the steps, and outage.go the outages that writes survive in quorum mode.
// timeline.go and table.go print the output. For a typical manager program, with an engine, a store
// and ha.Start, see manager.go in test/testbed. That package starts, kills
// and monitors the members.
package main
