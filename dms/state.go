// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

// NodeState is a server's progress in a role change. The numbers are those of the server
// (ClusterNodeState in replicainternal.h).
type NodeState uint8

// The node states.
const (
	NodeNormal                 NodeState = iota // no role change is in progress
	NodeSmartDemoteRequested                    // the server was asked to demote itself after its clients disconnect
	NodeFastDemoteRequested                     // the server was asked to demote itself immediately
	NodeExtremeDemoteRequested                  // the server was asked to demote itself without waiting for anything
	NodeStandbyWaiting                          // a standby has requested a switchover and is waiting
	NodePrimaryDemoting                         // the primary is being demoted
	NodePromoteApproved                         // the primary is demoted and has approved the standby's promotion
	NodeStandbyRedirected                       // this standby is switching to another standby that is being promoted
	NodeStandbyPromoting                        // a standby is being promoted in a switchover
	NodeFailoverPromoting                       // a standby is being promoted in a failover
	NodeDemotingCatchUp                         // the primary is being demoted and is waiting for a standby to catch up
	NodeDemoteFailed                            // demoting failed
	NodeStandbyPromoted                         // a standby has been promoted
)

var nodeStateWords = words{ // read-only
	NodeNormal:                 {"normal", "NODESTATE_NORMAL"},
	NodeSmartDemoteRequested:   {"smart-demote-requested", "NODESTATE_SMART_DEMOTE_REQUEST"},
	NodeFastDemoteRequested:    {"fast-demote-requested", "NODESTATE_FAST_DEMOTE_REQUEST"},
	NodeExtremeDemoteRequested: {"extreme-demote-requested", "NODESTATE_EXTRM_FAST_DEMOTE_REQUEST"},
	NodeStandbyWaiting:         {"standby-waiting", "NODESTATE_STANDBY_WAITING"},
	NodePrimaryDemoting:        {"primary-demoting", "NODESTATE_PRIMARY_DEMOTING"},
	NodePromoteApproved:        {"promote-approved", "NODESTATE_PROMOTE_APPROVE"},
	NodeStandbyRedirected:      {"standby-redirected", "NODESTATE_STANDBY_REDIRECT"},
	NodeStandbyPromoting:       {"standby-promoting", "NODESTATE_STANDBY_PROMOTING"},
	NodeFailoverPromoting:      {"failover-promoting", "NODESTATE_STANDBY_FAILOVER_PROMOTING"},
	NodeDemotingCatchUp:        {"demoting-catch-up", "NODESTATE_PRIMARY_DEMOTING_WAIT_CATCHUP"},
	NodeDemoteFailed:           {"demote-failed", "NODESTATE_DEMOTE_FAILED"},
	NodeStandbyPromoted:        {"standby-promoted", "NODESTATE_STANDBY_PROMOTED"},
}

// ParseNodeState parses a state by its name or the server's identifier. Letter
// case does not matter. The error wraps [ErrFormat].
func ParseNodeState(s string) (NodeState, error) {
	return parseWord[NodeState](nodeStateWords, "node state", s)
}

// String returns the name, for example "smart-demote-requested".
func (n NodeState) String() string { return nodeStateWords.name("NodeState", int(n)) }

// MarshalText implements [encoding.TextMarshaler] by returning the state's name.
func (n NodeState) MarshalText() ([]byte, error) { return nodeStateWords.marshal("node state", int(n)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseNodeState].
func (n *NodeState) UnmarshalText(text []byte) error {
	return unmarshalWord(n, nodeStateWords, "node state", text)
}

// ClusterState is the recovery state of a cluster. The numbers are those in the control file
// (SSGlobalClusterState in ss_common_attr.h).
type ClusterState uint8

// The recovery states of a cluster.
const (
	ClusterOnDemandBuild ClusterState = iota // on-demand recovery reads the log; no writes yet
	ClusterOnDemandRedo                      // pages are replayed when they are needed; clients are served
	ClusterNormal                            // no recovery is in progress
)

var clusterStateWords = words{ // read-only
	ClusterOnDemandBuild: {"on-demand-build", "in on-demand build", "ONDEMAND_RECOVERY_BUILD"},
	ClusterOnDemandRedo:  {"on-demand-redo", "in on-demand redo", "ONDEMAND_RECOVERY_REDO"},
	ClusterNormal:        {"normal"},
}

// ParseClusterState parses a state by its name, or as pg_controldata or SQL
// writes it. The match is case-insensitive. The error wraps [ErrFormat].
func ParseClusterState(s string) (ClusterState, error) {
	return parseWord[ClusterState](clusterStateWords, "cluster state", s)
}

// String returns the name, for example "on-demand-redo".
func (c ClusterState) String() string { return clusterStateWords.name("ClusterState", int(c)) }

// MarshalText implements [encoding.TextMarshaler] by returning the state's name.
func (c ClusterState) MarshalText() ([]byte, error) {
	return clusterStateWords.marshal("cluster state", int(c))
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseClusterState].
func (c *ClusterState) UnmarshalText(text []byte) error {
	return unmarshalWord(c, clusterStateWords, "cluster state", text)
}

// RunMode is the role of a cluster in a pair of clusters. The numbers are those in the control
// file.
type RunMode uint8

// The run modes.
const (
	RunModePrimary RunMode = iota // the cluster that accepts writes in a pair, or a standalone cluster
	RunModeStandby                // follows the other cluster
)

var runModeWords = words{ // read-only
	RunModePrimary: {"primary", "primary cluster", "cluster_primary"},
	RunModeStandby: {"standby", "standby cluster", "cluster_standby"},
}

// ParseRunMode parses a run mode by its name, or as pg_controldata or "gaussdb -z" writes it. The
// match is case-insensitive. The error wraps [ErrFormat].
func ParseRunMode(s string) (RunMode, error) { return parseWord[RunMode](runModeWords, "run mode", s) }

// String returns the name, for example "standby".
func (r RunMode) String() string { return runModeWords.name("RunMode", int(r)) }

// MarshalText implements [encoding.TextMarshaler] by returning the mode's name.
func (r RunMode) MarshalText() ([]byte, error) { return runModeWords.marshal("run mode", int(r)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseRunMode].
func (r *RunMode) UnmarshalText(text []byte) error {
	return unmarshalWord(r, runModeWords, "run mode", text)
}

// LockMode is how an instance holds a page or a lock. The numbers are those of
// the library (dms_api.h, dms_lock_mode_t).
type LockMode uint8

// The lock modes.
const (
	LockNone      LockMode = iota // not held
	LockShare                     // held for reading
	LockExclusive                 // held for writing
)

var lockModeWords = words{ // read-only
	LockNone:      {"none", "No lock"},
	LockShare:     {"share", "Share lock"},
	LockExclusive: {"exclusive", "Exclusive lock"},
}

// ParseLockMode parses a mode by its name or as SQL writes it. Letter case does
// not matter. The error wraps [ErrFormat].
func ParseLockMode(s string) (LockMode, error) {
	return parseWord[LockMode](lockModeWords, "lock mode", s)
}

// String returns the name, for example "share".
func (l LockMode) String() string { return lockModeWords.name("LockMode", int(l)) }

// MarshalText implements [encoding.TextMarshaler] by returning the mode's name.
func (l LockMode) MarshalText() ([]byte, error) { return lockModeWords.marshal("lock mode", int(l)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseLockMode].
func (l *LockMode) UnmarshalText(text []byte) error {
	return unmarshalWord(l, lockModeWords, "lock mode", text)
}

// BuildState is the state of a standby's realtime build, which preprocesses the WAL for a failover
// (ondemand_realtime_build_status_t in ss_dms_recovery.h).
type BuildState uint8

// The build states.
const (
	BuildDisabled   BuildState = iota // off
	BuildNormal                       // the build is following the primary's WAL
	BuildReady                        // ready to start
	BuildToDisabled                   // the build is being switched off
	BuildToRedo                       // the standby is switching to WAL replay during a failover
)

var buildStateWords = words{ // read-only
	BuildDisabled:   {"disabled", "DISABLED"},
	BuildNormal:     {"normal", "BUILD_NORMAL"},
	BuildReady:      {"ready", "READY_TO_BUILD"},
	BuildToDisabled: {"to-disabled", "BUILD_TO_DISABLED"},
	BuildToRedo:     {"to-redo", "BUILD_TO_REDO"},
}

// ParseBuildState parses a state by its name or as SQL writes it. Letter case
// does not matter. The error wraps [ErrFormat].
func ParseBuildState(s string) (BuildState, error) {
	return parseWord[BuildState](buildStateWords, "build state", s)
}

// String returns the name, for example "normal".
func (b BuildState) String() string { return buildStateWords.name("BuildState", int(b)) }

// MarshalText implements [encoding.TextMarshaler] by returning the state's name.
func (b BuildState) MarshalText() ([]byte, error) {
	return buildStateWords.marshal("build state", int(b))
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseBuildState].
func (b *BuildState) UnmarshalText(text []byte) error {
	return unmarshalWord(b, buildStateWords, "build state", text)
}

// PauseState is the reason why on-demand recovery is paused (ss_dms_recovery.h,
// ondemand_recovery_pause_status_t).
type PauseState uint8

// The reasons for a pause.
const (
	PauseNone      PauseState = iota // not paused
	PauseSync                        // a record must wait until all earlier records are done
	PauseHashmap                     // the map of pages is full
	PauseSegQueue                    // the queue of segment records is full
	PauseTrxnQueue                   // the queue of transactions is full
)

var pauseStateWords = words{ // read-only
	PauseNone:      {"none", "NOT PAUSE"},
	PauseSync:      {"sync-record", "PAUSE(for sync record)"},
	PauseHashmap:   {"hashmap-full", "PAUSE(for hashmap full)"},
	PauseSegQueue:  {"seg-queue-full", "PAUSE(for seg queue full)"},
	PauseTrxnQueue: {"trxn-queue-full", "PAUSE(for trxn queue full)"},
}

// ParsePauseState parses a state by its name or as SQL writes it. Letter case
// does not matter. The error wraps [ErrFormat].
func ParsePauseState(s string) (PauseState, error) {
	return parseWord[PauseState](pauseStateWords, "pause state", s)
}

// String returns the name, for example "sync-record".
func (p PauseState) String() string { return pauseStateWords.name("PauseState", int(p)) }

// MarshalText implements [encoding.TextMarshaler] by returning the state's name.
func (p PauseState) MarshalText() ([]byte, error) {
	return pauseStateWords.marshal("pause state", int(p))
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParsePauseState].
func (p *PauseState) UnmarshalText(text []byte) error {
	return unmarshalWord(p, pauseStateWords, "pause state", text)
}
