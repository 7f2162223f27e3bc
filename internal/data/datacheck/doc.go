// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package datacheck checks a member's data after an operation has changed it, and keeps the result.
//
// An engine calls [Mark] before the result of a copy, a rewind or a restore can be used. The member's
// [Agent] runs a check once the server accepts queries, and also when the server has a new version.
// The mark and the result are files in the run directory, so a crash neither skips a check nor
// forgets damage. Damage is forgotten when the data is replaced, or after a check that could
// have found it again; see [Proof]. The agent repeats each failed test by itself; see [Repeater].
//
// A damaged member is not promoted and does not confirm commits. That helps only if other members are
// intact, and a standby inherits the damage of the primary that it was copied from. Members therefore
// publish their damaged relations in the store, and the primary checks its own copy of them. The
// function judge derives a member's standing from those records. Before a copy or a rewind changes a
// member's data, its source is checked too; see [Agent.CheckSource].
package datacheck
