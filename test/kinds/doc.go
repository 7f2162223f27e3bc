// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package kinds is the drill for every kind of cluster. It creates each kind with "gausskit init", and plays each
// procedure of the manual and each fault on it once, while an application writes to every server. It uses only the
// command, so it can test any build. There are four oracles:
//
//  1. Claims. What status, sdr query, plans and history say about writes, the successor, loss and safe times is
//     compared with the application's record.
//  2. An obedient operator. If the cluster does not heal by itself, the drill follows the remedies in the status, and
//     knows nothing else. It repairs a host or a link only when a remedy asks for that. No command may be refused, the
//     cluster must end without an alarm, and no row may be lost without a warning.
//  3. The manual. Each procedure runs as printed, or its page says that it does not apply, and the command refuses.
//  4. A power loss drops the data that the host has not synced.
//
// TestAlarms raises further alarms on PostgreSQL, and requires that the same operator ends each by one of its remedies.
//
// It needs root and loop devices; see docs/internals/drill.md.
//
//	go test -C test -tags long -v -timeout 0 ./kinds -run TestKinds/postgresql/witness -play switchover,lose-primary
package kinds
