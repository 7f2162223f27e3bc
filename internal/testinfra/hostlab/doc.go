// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package hostlab gives a test several hosts on one machine, each with its own address, using
// network namespaces joined by a bridge. Code that works between members on 127.0.0.1 may fail
// between machines, because servers and their tools treat local connections differently when they
// authenticate clients.
//
// [New] reruns the test in a private network, so the machine's own network is not affected and
// nothing remains after the test. The hosts share the machine's file system, processes and clock.
//
// [Serve] and [Engine] let the test call an engine that runs on such a host.
package hostlab
