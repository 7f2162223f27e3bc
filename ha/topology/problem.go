// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

// Severity says how urgent a problem is.
type Severity string

// The severities.
const (
	Critical Severity = "critical" // writes fail, or acknowledged writes are at risk
	Warning  Severity = "warning"  // redundancy is reduced
	Notice   Severity = "notice"   // the configuration would hinder a recovery
)

// Rank orders severities: 3 for [Critical] down to 0 for none.
func (s Severity) Rank() int {
	switch s {
	case Critical:
		return 3
	case Warning:
		return 2
	case Notice:
		return 1
	}
	return 0
}

// Code identifies a kind of problem. Codes are stable across releases.
type Code string

// Problems of a primary.
const (
	DeadPrimary                Code = "dead-primary" // the primary is down; all replicas are up and have lost contact with it
	DeadPrimaryAndSomeReplicas Code = "dead-primary-and-some-replicas"
	DeadPrimaryAndReplicas     Code = "dead-primary-and-replicas"
	DeadPrimaryWithoutReplicas Code = "dead-primary-without-replicas"
	UnreachablePrimary         Code = "unreachable-primary" // the primary appears down, but the replicas do not confirm that
	DeadFormerPrimary          Code = "dead-former-primary" // a former primary is down, and another primary has replaced it
	UnavailablePrimary         Code = "unavailable-primary"
	NoReplicas                 Code = "no-replicas"
	SyncNotStrict              Code = "sync-not-strict"
	NoPrimary                  Code = "no-primary"
	ReadOnlyPrimary            Code = "read-only-primary"
	MultiplePrimaries          Code = "multiple-primaries" // reported on each writable primary except the one that most replicas follow
	StrayPrimary               Code = "stray-primary"      // a second primary that is read-only and has no upstream
	NoReplicaReplicating       Code = "no-replica-replicating"
	CommitsBlocked             Code = "commits-blocked"
	SyncFellBack               Code = "sync-fell-back"
)

// Problems of a replica. An intermediate is a replica that has replicas.
const (
	DeadIntermediate        Code = "dead-intermediate" // an intermediate is down, and its running replicas have lost contact with it
	UnreachableIntermediate Code = "unreachable-intermediate"
	BrokenCascade           Code = "broken-cascade" // an intermediate is up, but none of its replicas is receiving changes
	DeadReplica             Code = "dead-replica"
	ReplicaNotReceiving     Code = "replica-not-receiving"
	ReplicaNotApplying      Code = "replica-not-applying"
	ReplicaLagging          Code = "replica-lagging"
	WritableReplica         Code = "writable-replica"
	ErrantTransactions      Code = "errant-transactions"
	DivergedHistory         Code = "diverged-history"
	LogPurged               Code = "log-purged"
	NeedsRebuild            Code = "needs-rebuild"
	ReplicaHindered         Code = "replica-hindered"
)

// Problems of any member.
const (
	NoQuorum           Code = "no-quorum"
	MinorityMode       Code = "minority-mode"
	DeadGroupMember    Code = "dead-group-member"
	LoginDenied        Code = "login-denied"
	UnavailableMember  Code = "unavailable-member"
	UnresolvedHost     Code = "unresolved-host"
	AddressNotAllowed  Code = "address-not-allowed"
	ForeignServer      Code = "foreign-server"
	ReplicaNotFound    Code = "replica-not-found"
	MissingRights      Code = "missing-rights"
	QueryFailed        Code = "query-failed"
	InactiveSlot       Code = "inactive-slot"
	ArchiveFailing     Code = "archive-failing"
	ConfigurationDrift Code = "configuration-drift"
	MixedVersions      Code = "mixed-versions"
)

// Problems of MySQL and MariaDB.
const (
	MixedLogFormats   Code = "mixed-log-formats"
	NoLoggingReplicas Code = "no-logging-replicas"
	NoGTID            Code = "no-gtid"
	MixedGTIDModes    Code = "mixed-gtid-modes"
	WritableAtStart   Code = "writable-at-start"
	DuplicateServerID Code = "duplicate-server-id"
	FilteredReplica   Code = "filtered-replica"
	SeveralSources    Code = "several-sources"
	ShortRetryWindow  Code = "short-retry-window"
	LeftoverSource    Code = "leftover-source"
)

// Problems of the failover that would follow the loss of a running primary. Package recovery reports
// them, because they depend on the recovery settings.
const (
	FailoverBlocked       Code = "failover-blocked"
	FailoverAtRisk        Code = "failover-at-risk"
	FailoverBlocksCommits Code = "failover-blocks-commits"
	FailoverUnfenced      Code = "failover-unfenced"
)

// Problem is one finding of the analysis.
type Problem struct {
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	Member   string   `json:"member"`            // Address of the member that has the problem
	Related  []string `json:"related,omitempty"` // addresses of the other members involved
	Evidence string   `json:"evidence"`          // what was observed, as one sentence
	Advice   string   `json:"advice"`
	// Orchestrator is the name that Orchestrator or Ham4DB gives this case; empty if neither has one.
	Orchestrator string `json:"orchestrator,omitempty"`
}
