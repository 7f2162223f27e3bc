// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcs defines what package ha needs from a coordination store: a small, linearizable
// key-value store whose entries can be attached to leases.
//
// [Store] is the contract. Its method comments are normative, and hatest.TestDCS checks any
// implementation against them. The SDK includes two implementations: dcs/memory for tests and
// single programs, and dcs/etcd for real clusters.
//
// A Store guarantees that reads and transactions are linearizable, that transactions are atomic,
// and that a lease lasts for at least its time to live unless it is revoked. That time counts from
// when the store received the last renewal.
//
// A Store does not guarantee that an entry disappears immediately when its lease expires (etcd
// checks twice per second), that a watch delivers every intermediate value, or that a failed
// request had no effect; see [Uncertain].
package dcs
