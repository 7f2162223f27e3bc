// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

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
	AlarmFailoverLimit  AlarmCode = "failover-limit"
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

// AlarmPanicRecovered means that a manager has recovered from a panic in its engine, its store or a
// callback. It stays until the manager restarts, or the program clears it with [Node.Warn].
const AlarmPanicRecovered AlarmCode = "panic-recovered"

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

// alarmArchivingDiffers is raised by the PostgreSQL engine.
const alarmArchivingDiffers AlarmCode = "archiving-differs"
