// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// AlarmCode identifies a kind of alarm. Codes are stable across releases, so programs and
// alert rules can match them. The text of an alarm may change. docs/troubleshoot/alarms.md has a section
// for each code.
type AlarmCode string

// Alarms about the availability of the cluster.
const (
	AlarmWritesBlocked  AlarmCode = "writes-blocked"
	AlarmSplitBrain     AlarmCode = "split-brain"
	AlarmNoCluster      AlarmCode = "no-cluster"
	AlarmApprovalNeeded AlarmCode = "approval-needed"
	AlarmDataMissing    AlarmCode = "data-missing"
	AlarmNoPrimary      AlarmCode = "no-primary"
	AlarmNoCandidate    AlarmCode = "no-failover-candidate"
	AlarmFailSafeActive AlarmCode = "fail-safe-active"
	AlarmNoFailSafe     AlarmCode = "fail-safe-unavailable"
	AlarmStarting       AlarmCode = "starting"
	AlarmDegraded       AlarmCode = "degraded"
	AlarmLongPause      AlarmCode = "long-pause"
	AlarmLongDowntime   AlarmCode = "long-downtime"
	AlarmAutoPaused     AlarmCode = "auto-paused"
	AlarmClusterStopped AlarmCode = "cluster-stopped"
)

// Alarms about the store.
const (
	AlarmStoreUnreachable AlarmCode = "store-unreachable"
	AlarmStoreDegraded    AlarmCode = "store-degraded"
	AlarmStoreFull        AlarmCode = "store-full"
	AlarmStoreNearlyFull  AlarmCode = "store-nearly-full"
)

// Alarms about a store that has lost its records.
const (
	AlarmStoreRecovery    AlarmCode = "store-recovery"
	AlarmDatabaseReplaced AlarmCode = "database-replaced"
	AlarmNoDatabase       AlarmCode = "no-database"
	AlarmRecordsNotSaved  AlarmCode = "records-not-saved"
)

// Alarms about one member.
const (
	AlarmManagerDown      AlarmCode = "manager-down"
	AlarmManagerSilent    AlarmCode = "manager-silent"
	AlarmPrimaryUnmanaged AlarmCode = "primary-without-lease"
	AlarmFormerPrimary    AlarmCode = "former-primary"
	AlarmRejoining        AlarmCode = "rejoining"
	AlarmProbeFailed      AlarmCode = "probe-failed"
	AlarmMemberProblem    AlarmCode = "member-problem"
	AlarmServerDown       AlarmCode = "server-down"
	AlarmCrashLoop        AlarmCode = "crash-loop"
	AlarmNotStreaming     AlarmCode = "not-streaming"
	AlarmOtherManager     AlarmCode = "other-manager"
	AlarmRejoinHeld       AlarmCode = "rejoin-held"
)

// Alarms about the assumptions of synchronous replication, and about a hung server.
const (
	AlarmUnconfirmedCommits AlarmCode = "unconfirmed-commits"
	AlarmSyncRestored       AlarmCode = "sync-restored"
	AlarmForeignStandby     AlarmCode = "foreign-standby"
	AlarmUnsafeSetting      AlarmCode = "unsafe-setting"
	AlarmNoNewConnections   AlarmCode = "no-new-connections"
)

// Alarms about a member's resources.
const (
	AlarmArchiveFailing      AlarmCode = "archive-failing"
	AlarmBackupUnusable      AlarmCode = "backup-unusable"
	AlarmSlotRetention       AlarmCode = "slot-retention"
	AlarmWALRetention        AlarmCode = "wal-retention"
	AlarmChecksumsDiffer     AlarmCode = "checksums-differ"
	AlarmFilesMissing        AlarmCode = "files-missing"
	AlarmConnectionsFull     AlarmCode = "connections-full"
	AlarmCertificateExpiring AlarmCode = "certificate-expiring"
	AlarmCertificateExpired  AlarmCode = "certificate-expired"
)

// Alarms about the free space on a member's volumes.
const (
	AlarmDiskLow  AlarmCode = "disk-low"
	AlarmDiskFull AlarmCode = "disk-full"
)

// Alarms about the check of a member's data; see [DataCheck].
const (
	AlarmDataChecking  AlarmCode = "data-checking"
	AlarmDataUnchecked AlarmCode = "data-unchecked"
	AlarmDataDamaged   AlarmCode = "data-damaged"
)

// Alarms about timelines and replication slots.
const (
	AlarmForeignTimeline AlarmCode = "foreign-timeline"
	AlarmLeftoverSlots   AlarmCode = "leftover-logical-slots"
	AlarmSlotsAtRisk     AlarmCode = "logical-slots-at-risk"
)

// AlarmParametersNotApplied means that a member's server lacks the parameters or pg_hba.conf rules
// that are set for the whole cluster; see package ha/params.
const AlarmParametersNotApplied AlarmCode = "parameters-not-applied"

// Alarms about a DCF group.
const (
	AlarmMajorityLost AlarmCode = "majority-lost"
	AlarmMinorityMode AlarmCode = "minority-mode"
	AlarmGroupCopying AlarmCode = "group-copying"
)

// Alarms about a standby cluster and its source.
const (
	AlarmSuperseded         AlarmCode = "superseded"
	AlarmNoSource           AlarmCode = "no-source"
	AlarmNoMainStandby      AlarmCode = "no-main-standby"
	AlarmSourceUnreachable  AlarmCode = "source-unreachable"
	AlarmPartnerWritable    AlarmCode = "partner-writable"
	AlarmPartnerUnreachable AlarmCode = "partner-unreachable"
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
	{code: AlarmNoDatabase, severity: SeverityCritical},
	{code: AlarmDataMissing, severity: SeverityCritical, blocks: true},
	{code: AlarmNoPrimary, severity: SeverityCritical, blocks: true, derived: true},
	{code: AlarmSplitBrain, severity: SeverityCritical},
	{code: AlarmStoreFull, severity: SeverityCritical, shared: true},
	{code: AlarmNoCluster, severity: SeverityCritical},
	{code: AlarmDatabaseReplaced, severity: SeverityCritical},
	{code: AlarmStoreRecovery, severity: SeverityCritical, shared: true},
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

	{code: AlarmFailSafeActive, severity: SeverityWarning},
	{code: AlarmStoreUnreachable, severity: SeverityWarning, shared: true},
	{code: AlarmPrimaryUnmanaged, severity: SeverityWarning},
	{code: AlarmDegraded, severity: SeverityWarning},
	{code: AlarmConnectionsFull, severity: SeverityWarning},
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
	{code: AlarmMemberProblem, severity: SeverityWarning},
	{code: AlarmProbeFailed, severity: SeverityWarning},
	{code: AlarmCrashLoop, severity: SeverityWarning},
	{code: AlarmServerDown, severity: SeverityWarning},
	{code: AlarmNotStreaming, severity: SeverityWarning},
	{code: AlarmNoCandidate, severity: SeverityWarning},
	{code: AlarmDiskLow, severity: SeverityWarning},
	{code: AlarmDataUnchecked, severity: SeverityWarning},
	{code: AlarmArchiveFailing, severity: SeverityWarning},
	{code: AlarmBackupUnusable, severity: SeverityWarning},
	{code: "backup-failed", severity: SeverityWarning}, // package member raises this one and the next two
	{code: "setup-failed", severity: SeverityWarning},
	{code: "password-pending", severity: SeverityWarning},
	{code: AlarmSlotRetention, severity: SeverityWarning},
	{code: AlarmWALRetention, severity: SeverityWarning},
	{code: AlarmCertificateExpiring, severity: SeverityWarning},
	{code: AlarmLongDowntime, severity: SeverityWarning, shared: true},
	{code: AlarmRecordsNotSaved, severity: SeverityWarning},
	{code: AlarmForeignStandby, severity: SeverityWarning},
	{code: AlarmUnsafeSetting, severity: SeverityWarning},
	{code: AlarmParametersNotApplied, severity: SeverityWarning},
	{code: AlarmNoFailSafe, severity: SeverityWarning},
	{code: AlarmPartnerUnreachable, severity: SeverityWarning},
	{code: AlarmForeignTimeline, severity: SeverityWarning, shared: true},
	{code: AlarmRestoreSkipped, severity: SeverityWarning, shared: true},
	{code: AlarmArchiveDisabled, severity: SeverityWarning, shared: true},
	{code: AlarmSlotsAtRisk, severity: SeverityWarning},
	{code: AlarmLeftoverSlots, severity: SeverityWarning},

	{code: AlarmSyncRestored, severity: SeverityInfo},
	{code: AlarmChecksumsDiffer, severity: SeverityInfo},
	{code: AlarmGroupCopying, severity: SeverityInfo},
	{code: AlarmStarting, severity: SeverityInfo, blocks: true},
	{code: AlarmRejoining, severity: SeverityInfo},
	{code: AlarmDataChecking, severity: SeverityInfo},
	{code: AlarmRestoring, severity: SeverityInfo},
}

// AlarmCodes returns all codes that this release knows.
func AlarmCodes() []AlarmCode {
	codes := make([]AlarmCode, len(alarmKinds))
	for i, kind := range alarmKinds {
		codes[i] = kind.code
	}
	return codes
}

// Severity returns the severity of alarms with this code. An unknown code, such as one
// defined by your program or by a newer release, has [SeverityWarning].
func (c AlarmCode) Severity() Severity {
	kind, _ := c.kind()
	return kind.severity
}

// kind returns the code's row and its position. Unknown codes come last.
func (c AlarmCode) kind() (alarmKind, int) {
	if i := slices.IndexFunc(alarmKinds[:], func(k alarmKind) bool { return k.code == c }); i >= 0 {
		return alarmKinds[i], i
	}
	return alarmKind{code: c, severity: SeverityWarning}, len(alarmKinds)
}
