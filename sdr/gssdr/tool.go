// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import "strings"

// Tool is one of openGauss's two programs for disaster recovery.
type Tool uint8

// The tools.
const (
	SDR Tool = iota // gs_sdr: clusters with streaming replication
	DDR             // gs_ddr: clusters on shared storage
)

// String returns the program's name.
func (t Tool) String() string {
	if t == DDR {
		return "gs_ddr"
	}
	return "gs_sdr"
}

// Names holds the names of a tool's files. Dir and the lock files are in the cluster's temporary
// directory ($PGHOST), and all other files are in Dir. Dir has mode 0755, and the files have mode
// 0600.
type Names struct {
	Dir          string // if this directory exists, openGauss's tools assume that disaster recovery is set up
	LockPrefix   string // start of a lock file's name; a [TraceID] follows it
	Record       string // file that holds [Relation.Record]; exists on all nodes
	Status       string // file that holds the [Status]; exists on all nodes
	Failover     string // file that holds the failover progress as a [Percent]; exists on all nodes
	Switchover   string // file that holds the switchover progress as a [Percent]; exists on all nodes
	Saved        string // file that holds the [Saved] values; exists on all nodes
	Keep         string // file that holds the [Keep] values; empty for gs_ddr
	Term         string // file that holds the term number used for a promotion; empty for gs_ddr
	ClusterState string // what "gs_om -t status --all" printed
	Config       string // the cluster's XML file, on all nodes
}

// Names returns the names of the tool's files.
func (t Tool) Names() Names {
	if t == DDR {
		return Names{
			Dir: "ddr_cabin", LockPrefix: "ddr_lock_", Record: "cluster_conf_record", Status: ".ddr_cluster_stat",
			Failover: ".ddr_failover_stat", Switchover: ".ddr_switchover_stat", Saved: ".ddr_guc_backup",
			ClusterState: "cluster_state_tmp", Config: "ddr_config.xml",
		}
	}
	return Names{
		Dir: "streaming_cabin", LockPrefix: "streaming_lock_", Record: "cluster_conf_record", Status: ".hadr_cluster_stat",
		Failover: ".hadr_failover_stat", Switchover: ".hadr_switchover_stat", Saved: ".streaming_guc_backup",
		Keep: ".wal_keep_segments_record", Term: ".max_term_record", ClusterState: "cluster_state_tmp", Config: "streaming_config.xml",
	}
}

// Task is an operation of a tool on one cluster, as selected by the options -t and -m.
type Task string

// The tasks. A switchover task is named after the role that the cluster gets.
const (
	TaskStartPrimary      Task = "start_primary"
	TaskStartStandby      Task = "start_standby"
	TaskStop              Task = "stop"
	TaskSwitchoverPrimary Task = "switchover_primary"
	TaskSwitchoverStandby Task = "switchover_standby"
	TaskFailover          Task = "failover"
)

// Tasks returns all tasks.
func Tasks() []Task {
	return []Task{TaskStartPrimary, TaskStartStandby, TaskStop, TaskSwitchoverPrimary, TaskSwitchoverStandby, TaskFailover}
}

// The cluster roles that the -m option accepts.
const (
	ModePrimary = "primary"
	ModeStandby = "disaster_standby"
)

// Words returns the arguments of the options -t and -m for the task. mode is empty if the task has
// none.
func (t Task) Words() (task, mode string) {
	word, role, _ := strings.Cut(string(t), "_")
	switch role {
	case "primary":
		mode = ModePrimary
	case "standby":
		mode = ModeStandby
	}
	return word, mode
}

// StepFile returns the name of the file in which a tool records the progress of a task. The file is
// in the tool's directory on the node where the tool was invoked. While the file exists, the tool
// rejects every other task.
func (t Tool) StepFile(task Task) string {
	if t == DDR {
		return ".ddr_" + string(task) + ".step"
	}
	return ".streaming_" + string(task) + ".step"
}
