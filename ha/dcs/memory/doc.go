// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package memory is an in-process coordination store for tests, demonstrations, and clusters whose
// members all run in one process.
//
// It implements the whole contract of dcs.Store. Leases expire on time by the monotonic clock. A
// change wakes only the watches whose prefix it affects. A watch needs no goroutine, and watches of
// the same prefix share their snapshots.
//
// Nothing survives the program's exit, and a store inside a process cannot protect against that
// process failing. Use dcs/etcd for real clusters.
package memory
