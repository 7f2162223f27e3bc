// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package upgrade moves a cluster's database servers to a new release. It is the library behind
// "gausskit upgrade"; see docs/operate/upgrade-database.md.
//
// A [Client] needs only the store. [Client.Minor] and [Client.Major] check the members and return a
// plan, which [Run] executes. Each member runs an [Agent] next to its manager, which package
// ha/member does automatically.
//
// The progress of a minor upgrade is derived from the versions that the servers run. A major upgrade
// is tracked in a [Record] in the store. The agents act on that record, so a client that exits does
// not prolong the outage. To resume either kind of upgrade, request the plan again.
//
// Nearly every release of openGauss changes the system catalogs. [Client.Minor] then plans an upgrade
// that [Client.Commit] completes, or [Client.Revert] undoes.
//
// docs/operate/upgrade-database.md#why-no-write-is-lost explains why a major upgrade is safe.
package upgrade
