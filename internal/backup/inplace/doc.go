// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package inplace coordinates "gausskit restore": it replaces a cluster's database with one from a backup, on the same
// hosts, and can bring the former one back. See docs/internals/records.md#a-restore-in-place.
//
// A [Client] needs only the store. It checks the members, and writes a [Record]. An [Agent] in each manager acts on
// that record, so a client that exits does not prolong the outage.
//
// Each restore or undo is a round. The cluster stops, and every member is held: its manager ends its node, and notes in
// a [Journal] that it must not start another. When all members are held, they move their files. When all have done so,
// the cluster's records in the store are replaced, and the members are released. No node therefore runs with one
// database while a node of another does, and package ha sees only a new cluster, or one whose hosts were rebooted.
//
// The functions in decide.go and begin.go are pure. Every effect can be repeated after a crash.
package inplace
