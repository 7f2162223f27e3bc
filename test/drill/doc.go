// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package drill tests gausskit as a black box, by subjecting a cluster to operator actions and
// machine failures. It uses only the gausskit command, member files, a store and database
// servers, each on a host of its own (a network namespace), so it can test any build.
//
// # The first oracle: no write is lost
//
// TestDrill draws scenarios at random while an application writes, and acts as an operator where the
// cluster needs one. Throughout, it checks that:
//
//  1. every acknowledged row is on the primary, and after each scenario every table has the
//     same checksum on all members; on PostgreSQL the oracle of package untidy finds no difference;
//  2. "gausskit status --check" fails and names the cause when writes have been blocked for longer
//     than a lease, and passes when the cluster is healthy;
//  3. a healthy primary is neither replaced nor restarted, and the WAL on disk stays bounded;
//  4. the loss of a primary has the result that "gausskit status" predicted: a failover, or none.
//
// Each operation is mixed with one fault, which is injected before one of its commands or at a random time
// after that command's start. No fault destroys a second copy of the data while an operation has given up the
// first. The major upgrade comes last; it is undone once, and replaces the slot of a logical subscriber.
//
// The members run with a ttl of 16 s and a suspectAfter of 8 s, so that a busy machine causes no failover, and
// the log shows each stall of the machine that exceeds a second. The status need not explain blocked writes for
// one ttl after etcd restarts or the embedded store may have elected a leader, because etcd then extends all
// leases, including those of dead managers. The prediction is not checked during operations that change it,
// such as a pause or a restart.
//
// # The second oracle: ordinary events need no operator
//
// TestHealing plays events on stock clusters, which come from "gausskit init", keep its timing, and run
// without root. Before each event, up to two dependencies of a failover or a rejoin fail or hang. The
// first oracle applies, except that a failover which status did not call lossless may lose the
// primary's last rows. In addition, an event is a miss unless:
//
//  1. "gausskit status" names a successor, and writes resume within the bound that it predicted;
//  2. all members replicate again, and every alarm ends within 30 seconds of its cause;
//  3. a clean reboot of one host raises no critical alarm.
//
// # Two hosts
//
// TestTwoHostsDrill plays the events in pairEvents on two hosts, which fence each other with fence_ipmilan. The first
// oracle applies. In addition, no host may write alone before its peer is off, the primary must win a link failure, and
// a planned event must power nothing off. After a power loss, writes must resume within -resume plus the device's
// measured time.
//
// # Commands
//
// All need root; see docs/internals/drill.md. The fixed drill of CI:
//
//	go test -C test -tags long -timeout 30m ./drill -run '^TestDrill$' -mode quorum,lease -seed 1 \
//		-play switchover+kill-manager,failover+lose-host,reinit+wipe-store,stop-start+cut-off,kill-server
//
// Random scenarios for ten minutes, and twenty events on each of three stock clusters. -seed repeats a
// run, -pgbin selects PostgreSQL, and TestDrill also takes -engine opengauss:
//
//	go test -C test -tags long -v -timeout 0 ./drill -run '^TestDrill$' -mode quorum,lease -duration 10m
//	go test -C test -tags long -v -timeout 0 ./drill -run '^TestHealing$' -events 20
package drill
