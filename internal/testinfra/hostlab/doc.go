// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hostlab gives a test several hosts on one machine, each with an address
// of its own: network namespaces that a bridge joins. What works between members
// on 127.0.0.1 need not work between machines. Servers and their tools tell
// connections from the own machine apart from all others: who may log in, from
// where, and whether a password is asked for.
//
// [New] runs the test again in a network that belongs to it alone, so nothing of
// the machine's own network is touched, and all of it is gone with the test. The
// hosts share the machine's file system, processes and clock.
//
// [Serve] and [Engine] let an engine run on such a host while the test calls it from
// outside.
package hostlab
