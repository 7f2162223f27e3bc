// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/internal/message/readiness"
)

// alarmKind is what all alarms with one code have in common.
type alarmKind struct {
	code     AlarmCode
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

// alarmKinds has one row for each code. Alarms of equal severity are listed in this order.
var alarmKinds = [...]alarmKind{ // read-only
	{code: AlarmClusterStopped, severity: SeverityCritical, blocks: true},
	{code: AlarmWritesBlocked, severity: SeverityCritical, blocks: true, derived: true},
	{code: AlarmMajorityLost, severity: SeverityCritical, blocks: true},
	{code: AlarmApprovalNeeded, severity: SeverityCritical, blocks: true},
	{code: readiness.RestoreStalled, severity: SeverityCritical, shared: true},
	{code: AlarmNoDatabase, severity: SeverityCritical},
	{code: AlarmDataMissing, severity: SeverityCritical, blocks: true},
	{code: AlarmNoPrimary, severity: SeverityCritical, blocks: true, derived: true},
	{code: AlarmSplitBrain, severity: SeverityCritical},
	{code: AlarmStoreFull, severity: SeverityCritical, shared: true},
	{code: AlarmNoCluster, severity: SeverityCritical},
	{code: AlarmDatabaseReplaced, severity: SeverityCritical},
	{code: AlarmStoreRecovery, severity: SeverityCritical, shared: true},
	{code: "host-unreachable", severity: SeverityCritical},
	{code: AlarmNoNewConnections, severity: SeverityCritical},
	{code: AlarmUnconfirmedCommits, severity: SeverityCritical},
	{code: AlarmSuperseded, severity: SeverityCritical},
	{code: AlarmNoSource, severity: SeverityCritical},
	{code: AlarmPartnerWritable, severity: SeverityCritical},
	{code: AlarmRejoinHeld, severity: SeverityCritical},
	{code: AlarmOtherManager, severity: SeverityCritical},
	{code: AlarmFilesMissing, severity: SeverityCritical},
	{code: AlarmDataDamaged, severity: SeverityCritical},
	{code: AlarmDiskFull, severity: SeverityCritical},
	{code: AlarmCertificateExpired, severity: SeverityCritical},

	{code: "host-fenced", severity: SeverityWarning},
	{code: AlarmFailSafeActive, severity: SeverityWarning},
	{code: AlarmStoreUnreachable, severity: SeverityWarning, shared: true},
	{code: AlarmPrimaryUnmanaged, severity: SeverityWarning},
	{code: AlarmDegraded, severity: SeverityWarning},
	{code: AlarmConnectionsFull, severity: SeverityWarning},
	{code: "memory-full", severity: SeverityWarning},
	{code: "account-locked", severity: SeverityWarning},
	{code: AlarmMinorityMode, severity: SeverityWarning},
	{code: AlarmNoMainStandby, severity: SeverityWarning},
	{code: AlarmSourceUnreachable, severity: SeverityWarning},
	{code: AlarmStoreDegraded, severity: SeverityWarning, shared: true},
	{code: AlarmStoreNearlyFull, severity: SeverityWarning, shared: true},
	{code: AlarmAutoPaused, severity: SeverityWarning},
	{code: AlarmLongPause, severity: SeverityWarning, shared: true},
	{code: AlarmFormerPrimary, severity: SeverityWarning},
	{code: AlarmDuplicateName, severity: SeverityWarning},
	{code: AlarmManagerSilent, severity: SeverityWarning},
	{code: AlarmManagerDown, severity: SeverityWarning},
	{code: readiness.ArchiveUnreachable, severity: SeverityWarning},
	{code: AlarmMemberProblem, severity: SeverityWarning},
	{code: AlarmProbeFailed, severity: SeverityWarning},
	{code: AlarmPanicRecovered, severity: SeverityWarning},
	{code: AlarmCrashLoop, severity: SeverityWarning},
	{code: AlarmServerDown, severity: SeverityWarning},
	{code: AlarmNotStreaming, severity: SeverityWarning},
	{code: AlarmFailoverLimit, severity: SeverityWarning},
	{code: AlarmNoCandidate, severity: SeverityWarning},
	{code: readiness.DetachBlocked, severity: SeverityWarning},
	{code: readiness.PromotionBlocked, severity: SeverityWarning},
	{code: readiness.FenceBlocked, severity: SeverityWarning},
	{code: readiness.FenceDeviceFailing, severity: SeverityWarning},
	{code: readiness.RejoinBlocked, severity: SeverityWarning},
	{code: readiness.CopyBlocked, severity: SeverityWarning},
	{code: readiness.HookUnusable, severity: SeverityWarning},
	{code: readiness.CatalogMismatch, severity: SeverityWarning},
	{code: readiness.ReplayBacklog, severity: SeverityWarning},
	{code: AlarmDiskLow, severity: SeverityWarning},
	{code: AlarmDataUnchecked, severity: SeverityWarning},
	{code: AlarmArchiveFailing, severity: SeverityWarning},
	{code: AlarmBackupUnusable, severity: SeverityWarning},
	{code: "backup-failed", severity: SeverityWarning}, // package member raises this one and the next seven
	{code: "archive-not-owned", severity: SeverityWarning},
	{code: "backups-unrelated", severity: SeverityWarning},
	{code: "archive-damaged", severity: SeverityWarning},
	{code: "recovery-point-late", severity: SeverityWarning},
	{code: "backup-in-future", severity: SeverityWarning},
	{code: "setup-failed", severity: SeverityWarning},
	{code: "password-pending", severity: SeverityWarning},
	{code: AlarmSlotRetention, severity: SeverityWarning},
	{code: AlarmWALRetention, severity: SeverityWarning},
	{code: "clock-skew", severity: SeverityWarning, shared: true},
	{code: AlarmCertificateExpiring, severity: SeverityWarning},
	{code: AlarmLongDowntime, severity: SeverityWarning, shared: true},
	{code: AlarmRecordsNotSaved, severity: SeverityWarning},
	{code: AlarmForeignStandby, severity: SeverityWarning},
	{code: AlarmUnsafeSetting, severity: SeverityWarning},
	{code: "durability-lowered", severity: SeverityWarning},
	{code: "tablespace-shared", severity: SeverityWarning},
	{code: AlarmParametersNotApplied, severity: SeverityWarning},
	{code: AlarmNoFailSafe, severity: SeverityWarning},
	{code: AlarmPartnerUnreachable, severity: SeverityWarning},
	{code: AlarmForeignTimeline, severity: SeverityWarning, shared: true},
	{code: AlarmRestoreSkipped, severity: SeverityWarning, shared: true},
	{code: alarmArchivingDiffers, severity: SeverityWarning},
	{code: AlarmArchiveDisabled, severity: SeverityWarning, shared: true},
	{code: AlarmSlotsAtRisk, severity: SeverityWarning},
	{code: AlarmLeftoverSlots, severity: SeverityWarning},

	{code: AlarmSyncRestored, severity: SeverityInfo},
	{code: AlarmChecksumsDiffer, severity: SeverityInfo},
	{code: readiness.UntestedVersion, severity: SeverityInfo},
	{code: readiness.UpgradeUnfinished, severity: SeverityInfo},
	{code: AlarmGroupCopying, severity: SeverityInfo},
	{code: AlarmStarting, severity: SeverityInfo, blocks: true},
	{code: AlarmRejoining, severity: SeverityInfo},
	{code: AlarmDataChecking, severity: SeverityInfo},
	{code: readiness.RestoreAbsent, severity: SeverityInfo, shared: true},
	{code: AlarmRestoring, severity: SeverityInfo},
}

// kind returns the code's row and its position. Unknown codes come last.
func (c AlarmCode) kind() (alarmKind, int) {
	if i := slices.IndexFunc(alarmKinds[:], func(k alarmKind) bool { return k.code == c }); i >= 0 {
		return alarmKinds[i], i
	}
	return alarmKind{code: c, severity: SeverityWarning}, len(alarmKinds)
}

// compare sorts alarm codes so that the most severe comes first.
func (c AlarmCode) compare(other AlarmCode) int {
	a, i := c.kind()
	b, j := other.kind()
	return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(i, j))
}

// AlarmCodes returns all codes that this release knows.
func AlarmCodes() []AlarmCode {
	codes := make([]AlarmCode, len(alarmKinds))
	for i, k := range alarmKinds {
		codes[i] = k.code
	}
	return codes
}

func (c AlarmCode) severityWhen(transient bool) Severity {
	if transient {
		return min(c.Severity(), SeverityWarning)
	}
	return c.Severity()
}

// blocks reports whether the code means that clients cannot commit.
func (c AlarmCode) blocks() bool {
	k, _ := c.kind()
	return k.blocks
}

// Severity returns the severity of alarms with this code. An unknown code, such as one
// defined by your program or by a newer release, has [SeverityWarning]. In the first seconds of a planned
// interruption of writes, [Alarm].Severity is lower.
func (c AlarmCode) Severity() Severity {
	k, _ := c.kind()
	return k.severity
}
