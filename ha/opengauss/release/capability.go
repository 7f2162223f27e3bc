// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package release

import "fmt"

// Capability is a feature that some releases have and others lack.
type Capability uint8

// The differences between releases that matter to a cluster manager.
const (
	// StateFileChannel means that gaussdb.state records which replication channel is in use, so all
	// 72 bytes of the file are meaningful (GaussState in replicainternal.h).
	StateFileChannel Capability = iota
	// MainStandby means that the release has a separate role for the first standby of a standby
	// cluster, and supports "gs_ctl start -M hadr_main_standby".
	MainStandby
	// CrossClusterBuild means that the release supports "gs_ctl build -b cross_cluster_full" and
	// the related modes, including copy_secure_files and copy_upgrade_file.
	CrossClusterBuild
	// BuildCheckMode means that "gs_ctl build -b check" appears as a separate mode in
	// gaussdb.state.
	BuildCheckMode
	// VerifyCommit means that the release supports "gs_ctl build --verify-commit".
	VerifyCommit
	// SwitchoverCancel means that gs_ctl cancels a switchover that timed out (file
	// switchover_timeout).
	SwitchoverCancel
	// StartWalReceiver means that the release supports "gs_ctl startwalrcv".
	StartWalReceiver
	// DCFFailoverRefused means that "gs_ctl failover" refuses to run in DCF mode. Releases without
	// this capability send the request.
	DCFFailoverRefused
	// TermLog means that the server has the function gs_write_term_log(), which writes the
	// primary's term to its WAL.
	TermLog
	// HADRStatus means that the server has gs_hadr_local_rto_and_rpo_stat() and related functions.
	HADRStatus
	// SharedStorage means that the release supports the ss_... parameters and "pg_controldata
	// --enable-dss".
	SharedStorage
	// ReformPage means that pg_controldata prints the control file's reform page on shared storage.
	ReformPage
	// ClusterRunMode means that the control file's reform page holds the cluster's run mode.
	ClusterRunMode
	// ReformInfo means that the server has the function query_node_reform_info().
	ReformInfo
	// GucBackupName means that gs_guc names its backup file postgresql.conf.guc.bak. Other releases
	// use postgresql.conf.bak, which ALTER SYSTEM also uses.
	GucBackupName
	// RunModeFlag means that "gaussdb -z cluster_primary" or "gaussdb -z cluster_standby" selects
	// whether a cluster is the primary or the standby cluster. Earlier releases use the parameter
	// cluster_run_mode.
	RunModeFlag
	// DSSStatus means that dsscmd has the commands getstatus and clean_vglock.
	DSSStatus
	// DSSCallStats means that dsscmd has the command ts.
	DSSCallStats
	// DSSGrabLock means that dsscmd has the commands en_grab_lock and dis_grab_lock.
	DSSGrabLock
	// DSSLatches means that dsscmd has the command query_latch_remain.
	DSSLatches
	// DSSStatusWords means that dsscmd getstatus prints the server's state and the master. Earlier
	// releases print only a number; see DSSStatus.
	DSSStatusWords
	// DSSMaintain means that a dssserver with DSS_MAINTAIN=TRUE becomes master without the
	// openGauss cluster manager (CM).
	DSSMaintain
	// DSSMaintainShown means that dsscmd getstatus reports maintenance mode.
	DSSMaintainShown
	// DSSOwnHost means that dsscmd reghl and unreghl read the instance ID from dss_inst.ini.
	// Earlier releases require the ID as a command-line option.
	DSSOwnHost
	// CrossClusterStorage means that "gs_ctl build -b cross_cluster_full" writes to shared storage. A source with 6.0.2
	// omits every file whose name sorts after pg_doublewrite (IsSkipDir in basebackup.cpp).
	CrossClusterStorage
	// DCFElection means that a DCF node's election group and priority can be changed, and a role
	// change request has the form "role_group_priority". Earlier releases use the two letters "fo"
	// or "pa" (changeRole in postmaster.cpp).
	DCFElection
	// CompatibilityD means that CREATE DATABASE accepts DBCOMPATIBILITY 'D', the dialect of SQL Server.
	CompatibilityD
	// ExtremeRTOReads means that the server starts with both extreme RTO (recovery_parse_workers above 1) and
	// hot_standby. The lite edition never does (CheckExtremeRtoGUCConflicts in postmaster.cpp).
	ExtremeRTOReads
	numCapabilities
)

// capabilities lists the releases that have each capability. It is based on these sources of each
// release: pg_ctl.cpp, replicainternal.h, pg_controldata.cpp, gs_guc, builtin_funcs.ini, and
// dsscmd.c of DSS.
var capabilities = [numCapabilities]struct {
	name string
	in   Set
}{
	StateFileChannel:   {"state-file-channel", all &^ (1 << V210)},
	MainStandby:        {"main-standby", all &^ (1 << V210)},
	CrossClusterBuild:  {"cross-cluster-build", all &^ (1 << V210)},
	BuildCheckMode:     {"build-check-mode", all &^ (to311 | 1<<V500)},
	VerifyCommit:       {"verify-commit", 1 << V700RC2},
	SwitchoverCancel:   {"switchover-cancel", from510 | 1<<V306},
	StartWalReceiver:   {"start-wal-receiver", from510&^(1<<V510|1<<V600RC1|1<<V600) | 1<<V306},
	DCFFailoverRefused: {"dcf-failover-refused", all &^ (1<<V210 | 1<<V300 | 1<<V301 | 1<<V302 | 1<<V303 | 1<<V310)},
	TermLog:            {"term-log", all &^ (1 << V210)},
	HADRStatus:         {"hadr-status", all &^ (1 << V210)},
	SharedStorage:      {"shared-storage", all&^to311 | 1<<V311},
	ReformPage:         {"reform-page", all &^ to311},
	ClusterRunMode:     {"cluster-run-mode", all &^ (to311 | 1<<V500)},
	ReformInfo:         {"reform-info", from510},
	RunModeFlag:        {"run-mode-flag", from510},
	DCFElection:        {"dcf-election", all &^ (1 << V210)},
	GucBackupName:      {"guc-backup-name", all &^ (1<<V210 | 1<<V300 | 1<<V301 | 1<<V302 | 1<<V310)},
	DSSStatus:          {"dss-status", all &^ to311},
	DSSCallStats:       {"dss-call-stats", all &^ (to311 | 1<<V500)},
	DSSGrabLock:        {"dss-grab-lock", from510 &^ (1<<V510 | 1<<V600RC1)},
	DSSLatches:         {"dss-latches", 1<<V602 | 1<<V700RC1 | 1<<V700RC2},

	DSSStatusWords:      {"dss-status-words", all &^ (to311 | 1<<V500)},
	DSSMaintain:         {"dss-maintain", all &^ to311},
	DSSMaintainShown:    {"dss-maintain-shown", from510 &^ (1<<V510 | 1<<V600RC1)},
	DSSOwnHost:          {"dss-own-host", all &^ to311},
	CompatibilityD:      {"compatibility-d", 1<<V700RC1 | 1<<V700RC2},
	ExtremeRTOReads:     {"extreme-rto-reads", from510},
	CrossClusterStorage: {"cross-cluster-storage", all &^ (to311 | 1<<V500 | 1<<V602)},
}

const (
	to311   Set = 1<<V210 | 1<<V300 | 1<<V301 | 1<<V302 | 1<<V303 | 1<<V305 | 1<<V306 | 1<<V310 | 1<<V311
	from510 Set = 1<<V510 | 1<<V600RC1 | 1<<V600 | 1<<V601 | 1<<V602 | 1<<V700RC1 | 1<<V700RC2
)

// String returns the capability's name, "main-standby" for instance.
func (c Capability) String() string {
	if c < numCapabilities {
		return capabilities[c].name
	}
	return fmt.Sprintf("Capability(%d)", uint8(c))
}

// Releases returns the releases that have the capability.
func (c Capability) Releases() Set {
	if c < numCapabilities {
		return capabilities[c].in
	}
	return 0
}

// Can reports whether the release has the capability. An unknown release has
// none.
func (r Release) Can(c Capability) bool { return c.Releases().Has(r) }
