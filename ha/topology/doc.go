// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package topology discovers and analyzes replication clusters that gausskit did not build.
//
// A [Driver] reads one server into a [Member]. A collector follows the addresses that members
// report and returns a [Snapshot] of the cluster. Analysis is a pure function from a snapshot to a
// list of [Problem] values. Discovery and analysis are read-only; all changes go through an
// [Operator].
//
// The package links no database driver. Each database has its own sub-package.
package topology
