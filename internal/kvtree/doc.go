// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package kvtree is the deterministic core of a coordination store: a sorted key-value map with
// revisions, transactions and leases that follows the contract of package dcs.
//
// A [Tree] uses no goroutines, clock or randomness, and no result depends on Go's map order, so the
// same calls always give identical results. The caller passes the time as a duration since any
// fixed instant; it must never be negative or decrease. The simulator runs a Tree in virtual time,
// and dcs/memory runs one in real time.
//
// A Tree provides all guarantees of dcs.Store for Load, Commit, Grant, KeepAlive and Revoke. Leases
// expire at multiples of [Options].Sweep, and never early. Loads of the same prefix share one slice
// until an entry under it changes.
//
// A Tree is not safe for concurrent use.
package kvtree
