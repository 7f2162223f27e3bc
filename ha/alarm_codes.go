// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// AlarmCode identifies a kind of alarm. Codes are stable across releases, so programs and
// alert rules can match them; the text of an alarm is not. docs/alarms.md has a section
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
	AlarmAutoPaused     AlarmCode = "auto-paused"
)

// Alarms about the store.
const (
	AlarmStoreFull       AlarmCode = "store-full"
	AlarmStoreNearlyFull AlarmCode = "store-nearly-full"
)

// Alarms about a store that has lost its records.
const (
	AlarmStoreRecovery    AlarmCode = "store-recovery"
	AlarmDatabaseReplaced AlarmCode = "database-replaced"
	AlarmRecordsNotSaved  AlarmCode = "records-not-saved"
)

// Alarms about one member.
const (
	AlarmManagerDown   AlarmCode = "manager-down"
	AlarmMemberProblem AlarmCode = "member-problem"
	AlarmServerDown    AlarmCode = "server-down"
	AlarmNotStreaming  AlarmCode = "not-streaming"
)

// Alarms about the assumptions of synchronous replication, and about a hung server.
const (
	AlarmUnconfirmedCommits AlarmCode = "unconfirmed-commits"
	AlarmSyncRestored       AlarmCode = "sync-restored"
	AlarmForeignStandby     AlarmCode = "foreign-standby"
	AlarmUnsafeSetting      AlarmCode = "unsafe-setting"
	AlarmNoNewConnections   AlarmCode = "no-new-connections"
)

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
}

// alarmKinds has one row for each code. Alarms of equal severity are listed in this order.
var alarmKinds = [...]alarmKind{ // read-only
	{code: AlarmWritesBlocked, severity: SeverityCritical},
	{code: AlarmSplitBrain, severity: SeverityCritical},
	{code: AlarmStoreFull, severity: SeverityCritical, shared: true},
	{code: AlarmNoCluster, severity: SeverityCritical},
	{code: AlarmApprovalNeeded, severity: SeverityCritical},
	{code: AlarmDatabaseReplaced, severity: SeverityCritical},
	{code: AlarmStoreRecovery, severity: SeverityCritical, shared: true},
	{code: AlarmDataMissing, severity: SeverityCritical},
	{code: AlarmNoPrimary, severity: SeverityCritical},
	{code: AlarmNoNewConnections, severity: SeverityCritical},
	{code: AlarmUnconfirmedCommits, severity: SeverityCritical},
	{code: AlarmMajorityLost, severity: SeverityCritical},
	{code: AlarmSuperseded, severity: SeverityCritical},
	{code: AlarmNoSource, severity: SeverityCritical},
	{code: AlarmPartnerWritable, severity: SeverityCritical},

	{code: AlarmFailSafeActive, severity: SeverityWarning},
	{code: AlarmMinorityMode, severity: SeverityWarning},
	{code: AlarmNoMainStandby, severity: SeverityWarning},
	{code: AlarmSourceUnreachable, severity: SeverityWarning},
	{code: AlarmStoreNearlyFull, severity: SeverityWarning, shared: true},
	{code: AlarmAutoPaused, severity: SeverityWarning},
	{code: AlarmManagerDown, severity: SeverityWarning},
	{code: AlarmMemberProblem, severity: SeverityWarning},
	{code: AlarmServerDown, severity: SeverityWarning},
	{code: AlarmNotStreaming, severity: SeverityWarning},
	{code: AlarmNoCandidate, severity: SeverityWarning},
	{code: AlarmRecordsNotSaved, severity: SeverityWarning},
	{code: AlarmForeignStandby, severity: SeverityWarning},
	{code: AlarmUnsafeSetting, severity: SeverityWarning},
	{code: AlarmNoFailSafe, severity: SeverityWarning},
	{code: AlarmPartnerUnreachable, severity: SeverityWarning},

	{code: AlarmSyncRestored, severity: SeverityInfo},
	{code: AlarmGroupCopying, severity: SeverityInfo},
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
