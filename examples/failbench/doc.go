// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command failbench measures how long writes are blocked after a failure.
//
//	go run -C examples ./failbench -n 10 -ttl 5s
//
// With -engine opengauss it uses the openGauss installation in GAUSSHOME, or the simulated gaussdb.
//
// For each mode it starts a separate cluster (three PostgreSQL servers, their managers and etcd)
// and an application that continuously inserts numbered rows. It then injects each fault n times,
// always on the primary and at a random point in the managers' polling cycle:
//
//	kill-server     kill -9 of the server
//	kill-manager    kill -9 of the manager
//	kill-node       kill -9 of both; connections go silent without a reset
//	freeze-manager  SIGSTOP of the manager
//	freeze-node     SIGSTOP of both
//	stop-etcd       etcd is stopped for -hold
//	switchover      a planned switchover to the best candidate
//	nothing         no fault, as a baseline; not run by default
//
// Killed processes are restarted, and frozen ones resumed, two seconds after another member starts
// serving, or after -hold if none does. The cluster must then recover by itself.
//
// # What is measured
//
// The write gap is the longest time between two acknowledgements from the fault until the cluster
// has recovered. The application is tuned so that the result reflects the cluster rather than a
// slow client. It times out a write after half a second and then searches all members for the
// primary concurrently. It polls the members that accept its connection a hundred times a second.
// It retries the others after 50 ms and then backs off, because a server forks a process for every
// connection that it rejects. A gap of a few milliseconds means that clients did not notice the
// fault.
//
// After each repetition, failbench checks that every acknowledged row is present. To detect split
// brain, it also runs one client per member that writes only to that member. If the former primary
// acknowledges a row after another member has started accepting writes, the row is counted in the
// report column named "two". Quorum mode prevents this even if a manager is killed or frozen; lease
// mode does not (see package ha).
//
// # Patroni
//
// With -patroni the same faults are injected into Patroni, using the same PostgreSQL and etcd. It
// runs with its defaults (patroni) and with the shortest timeouts that its manual allows
// (patroni-fast), both with synchronous_mode.
//
// An interrupt cleans everything up and prints the results so far. After kill -9 of failbench
// itself, gausskit's managers notice and clean up, but Patroni's keep running.
//
// # Where to start reading
//
// bench.go runs a repetition, faults.go defines the faults, and client.go is the application.
// gausskit.go and patroni.go implement the two kinds of cluster, and report.go prints the results.
// The members and checks come from test/testbed.
package main
