// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package custody decides what may be done with a member's data while there are doubts about it; see
// docs/internals/architecture.md#the-gate.
//
// [Judge] is a pure function over one table. Only it creates a [Permit], which a member needs for every rewind,
// copy, upgrade of the system catalogs and restore in place. A [Ledger] is the only reader and writer of the files in
// which doubts outlast a manager. Package gate applies both to the types of package ha.
//
// Servers without a manager have no ledger, and are outside this scope. The rebuilds of the monitor (ha/topology)
// and the builds of sdr/omsite need no permit.
package custody
