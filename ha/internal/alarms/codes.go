// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/internal/message/readiness"
)

// Code identifies a kind of alarm; see ha.AlarmCode.
type Code string

// The codes that this package raises or looks for.
const (
	ApprovalNeeded       Code = "approval-needed"
	ParametersNotApplied Code = "parameters-not-applied"
	ArchivingDiffers     Code = "archiving-differs"
	AutoPaused           Code = "auto-paused"
	BackupUnusable       Code = "backup-unusable"
	ClusterStopped       Code = "cluster-stopped"
	DataChecking         Code = "data-checking"
	DataMissing          Code = "data-missing"
	DatabaseReplaced     Code = "database-replaced"
	Degraded             Code = "degraded"
	FailSafeActive       Code = "fail-safe-active"
	FormerPrimary        Code = "former-primary"
	GroupCopying         Code = "group-copying"
	MajorityLost         Code = "majority-lost"
	ManagerDown          Code = "manager-down"
	ManagerSilent        Code = "manager-silent"
	MemberProblem        Code = "member-problem"
	MinorityMode         Code = "minority-mode"
	FailoverLimit        Code = "failover-limit"
	NoCandidate          Code = "no-failover-candidate"
	NoCluster            Code = "no-cluster"
	NoFailSafe           Code = "fail-safe-unavailable"
	NoMainStandby        Code = "no-main-standby"
	NoPrimary            Code = "no-primary"
	NoSource             Code = "no-source"
	NotStreaming         Code = "not-streaming"
	PartnerUnreachable   Code = "partner-unreachable"
	PartnerWritable      Code = "partner-writable"
	PrimaryUnmanaged     Code = "primary-without-lease"
	ProbeFailed          Code = "probe-failed"
	Rejoining            Code = "rejoining"
	ReplayBacklog        Code = "replay-backlog"
	ServerDown           Code = "server-down"
	SourceUnreachable    Code = "source-unreachable"
	SplitBrain           Code = "split-brain"
	Starting             Code = "starting"
	StoreFull            Code = "store-full"
	StoreNearlyFull      Code = "store-nearly-full"
	Superseded           Code = "superseded"
	WritesBlocked        Code = "writes-blocked"
)

// Severity is the urgency of an alarm, with the values of ha.Severity.
type Severity uint8

// The severities.
const (
	SeverityInfo Severity = iota + 1
	SeverityWarning
	SeverityCritical
)

// kind is what all alarms with one code have in common.
type kind struct {
	code     Code
	severity Severity
	// shared marks a warning about the whole cluster. It is listed once and without a
	// member name, however many members raise it.
	shared bool
	// blocks marks an alarm that means that clients cannot commit.
	blocks bool
	// derived marks a warning that is not listed itself. Instead, the status report derives an alarm
	// from the cluster's records, and takes its cause or start time from the warning.
	derived bool
}

// kinds has one row for each code. Alarms of equal severity are listed in this order.
var kinds = [...]kind{ // read-only
	{code: ClusterStopped, severity: SeverityCritical, blocks: true},
	{code: WritesBlocked, severity: SeverityCritical, blocks: true, derived: true},
	{code: MajorityLost, severity: SeverityCritical, blocks: true},
	{code: ApprovalNeeded, severity: SeverityCritical, blocks: true},
	{code: "no-database", severity: SeverityCritical},
	{code: DataMissing, severity: SeverityCritical, blocks: true},
	{code: NoPrimary, severity: SeverityCritical, blocks: true, derived: true},
	{code: SplitBrain, severity: SeverityCritical},
	{code: StoreFull, severity: SeverityCritical, shared: true},
	{code: NoCluster, severity: SeverityCritical},
	{code: DatabaseReplaced, severity: SeverityCritical},
	{code: "store-recovery", severity: SeverityCritical, shared: true},
	{code: "no-new-connections", severity: SeverityCritical},
	{code: "unconfirmed-commits", severity: SeverityCritical},
	{code: Superseded, severity: SeverityCritical},
	{code: NoSource, severity: SeverityCritical},
	{code: PartnerWritable, severity: SeverityCritical},
	{code: "rejoin-held", severity: SeverityCritical},
	{code: "other-manager", severity: SeverityCritical},
	{code: "files-missing", severity: SeverityCritical},
	{code: "data-damaged", severity: SeverityCritical},
	{code: "disk-full", severity: SeverityCritical},
	{code: "certificate-expired", severity: SeverityCritical},

	{code: FailSafeActive, severity: SeverityWarning},
	{code: "store-unreachable", severity: SeverityWarning, shared: true},
	{code: PrimaryUnmanaged, severity: SeverityWarning},
	{code: Degraded, severity: SeverityWarning},
	{code: "connections-full", severity: SeverityWarning},
	{code: MinorityMode, severity: SeverityWarning},
	{code: NoMainStandby, severity: SeverityWarning},
	{code: SourceUnreachable, severity: SeverityWarning},
	{code: "store-degraded", severity: SeverityWarning, shared: true},
	{code: StoreNearlyFull, severity: SeverityWarning, shared: true},
	{code: AutoPaused, severity: SeverityWarning},
	{code: "long-pause", severity: SeverityWarning, shared: true},
	{code: FormerPrimary, severity: SeverityWarning},
	{code: "duplicate-name", severity: SeverityWarning},
	{code: ManagerSilent, severity: SeverityWarning},
	{code: ManagerDown, severity: SeverityWarning},
	{code: readiness.ArchiveUnreachable, severity: SeverityWarning},
	{code: MemberProblem, severity: SeverityWarning},
	{code: ProbeFailed, severity: SeverityWarning},
	{code: "crash-loop", severity: SeverityWarning},
	{code: ServerDown, severity: SeverityWarning},
	{code: NotStreaming, severity: SeverityWarning},
	{code: FailoverLimit, severity: SeverityWarning},
	{code: NoCandidate, severity: SeverityWarning},
	{code: readiness.DetachBlocked, severity: SeverityWarning},
	{code: readiness.PromotionBlocked, severity: SeverityWarning},
	{code: readiness.RejoinBlocked, severity: SeverityWarning},
	{code: readiness.HookUnusable, severity: SeverityWarning},
	{code: ReplayBacklog, severity: SeverityWarning},
	{code: "disk-low", severity: SeverityWarning},
	{code: "data-unchecked", severity: SeverityWarning},
	{code: "archive-failing", severity: SeverityWarning},
	{code: BackupUnusable, severity: SeverityWarning},
	{code: "backup-failed", severity: SeverityWarning}, // package member raises this one and the next two
	{code: "setup-failed", severity: SeverityWarning},
	{code: "password-pending", severity: SeverityWarning},
	{code: "slot-retention", severity: SeverityWarning},
	{code: "wal-retention", severity: SeverityWarning},
	{code: "certificate-expiring", severity: SeverityWarning},
	{code: "long-downtime", severity: SeverityWarning, shared: true},
	{code: "records-not-saved", severity: SeverityWarning},
	{code: "foreign-standby", severity: SeverityWarning},
	{code: "unsafe-setting", severity: SeverityWarning},
	{code: "durability-lowered", severity: SeverityWarning},
	{code: "tablespace-shared", severity: SeverityWarning},
	{code: ParametersNotApplied, severity: SeverityWarning},
	{code: NoFailSafe, severity: SeverityWarning},
	{code: PartnerUnreachable, severity: SeverityWarning},
	{code: "foreign-timeline", severity: SeverityWarning, shared: true},
	{code: "restore-skipped", severity: SeverityWarning, shared: true},
	{code: ArchivingDiffers, severity: SeverityWarning},
	{code: "archive-disabled", severity: SeverityWarning, shared: true},
	{code: "logical-slots-at-risk", severity: SeverityWarning},
	{code: "leftover-logical-slots", severity: SeverityWarning},

	{code: "sync-restored", severity: SeverityInfo},
	{code: "checksums-differ", severity: SeverityInfo},
	{code: readiness.UntestedVersion, severity: SeverityInfo},
	{code: GroupCopying, severity: SeverityInfo},
	{code: Starting, severity: SeverityInfo, blocks: true},
	{code: Rejoining, severity: SeverityInfo},
	{code: DataChecking, severity: SeverityInfo},
	{code: "restoring", severity: SeverityInfo},
}

// kind returns the code's row and its position. Unknown codes come last.
func (c Code) kind() (kind, int) {
	if i := slices.IndexFunc(kinds[:], func(k kind) bool { return k.code == c }); i >= 0 {
		return kinds[i], i
	}
	return kind{code: c, severity: SeverityWarning}, len(kinds)
}

// compare sorts alarm codes so that the most severe comes first.
func (c Code) compare(other Code) int {
	a, i := c.kind()
	b, j := other.kind()
	return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(i, j))
}

// Codes returns all known codes.
func Codes[C ~string]() []C {
	codes := make([]C, len(kinds))
	for i, k := range kinds {
		codes[i] = C(k.code)
	}
	return codes
}

// Severity returns the code's severity, which is SeverityWarning for an unknown code.
func (c Code) Severity() Severity {
	k, _ := c.kind()
	return k.severity
}

func (c Code) severityWhen(transient bool) Severity {
	if transient {
		return min(c.Severity(), SeverityWarning)
	}
	return c.Severity()
}

// Blocks reports whether the code means that clients cannot commit.
func (c Code) Blocks() bool {
	k, _ := c.kind()
	return k.blocks
}
