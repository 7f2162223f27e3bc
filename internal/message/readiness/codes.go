// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package readiness

// The codes are untyped, because package ha imports this package.
const (
	// DetachBlocked means that the member could not leave its upstream. It would report no final WAL position in
	// an election, could not be promoted, and could not follow the new primary.
	DetachBlocked = "detach-blocked"
	// PromotionBlocked means that the member could take part in an election, but could not become the primary.
	PromotionBlocked = "promotion-blocked"
	// FenceBlocked means that the member could not power off the primary's host. It could not become the primary
	// if that needs a fence device.
	FenceBlocked = "fence-blocked"
	// FenceDeviceFailing means that the member could not power off the host of a member other than the primary.
	FenceDeviceFailing = "fence-device-failing"
	// RejoinBlocked means that the member could not be restarted, rewound or copied, or could not stream from
	// one of the other members. It can still be promoted.
	RejoinBlocked = "rejoin-blocked"
	// CopyBlocked means that the member's server cannot send one of its files, so that no other member can copy it.
	CopyBlocked = "copy-blocked"
	// ArchiveUnreachable means that restore_command does not return, and is skipped. It blocks no step.
	ArchiveUnreachable = "archive-unreachable"
	// HookUnusable means that a hook's program cannot be run. It blocks no step.
	HookUnusable = "hook-unusable"
	// ReplayBacklog means that the member has much WAL to replay, which would delay a failover. It blocks no step.
	ReplayBacklog = "replay-backlog"
	// UntestedVersion means that the server is newer than any version that this release knows. It blocks no step.
	UntestedVersion = "untested-version"
	// CatalogMismatch means that an openGauss server may not match its system catalogs. It blocks no step.
	CatalogMismatch = "catalog-mismatch"
	// UpgradeUnfinished means that an upgrade of openGauss is neither committed nor undone. It blocks no step.
	UpgradeUnfinished = "upgrade-unfinished"
	// RestoreStalled means that "gausskit restore" has left the cluster without a database, and needs an operator.
	RestoreStalled = "restore-stalled"
	// RestoreAbsent means that "gausskit restore" has continued without a member, which the records therefore lack. It blocks no step.
	RestoreAbsent = "restore-absent"
)
