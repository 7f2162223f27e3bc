// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"fmt"
	"strconv"
	"strings"
)

// Step is the content of a step file, which names the last completed step. The zero Step stands for
// an empty or missing file: no step has completed.
type Step struct {
	Number int
	Name   string
	Type   string // the [Storage], for the start task of gs_ddr
}

// IsZero reports whether no step has completed.
func (s Step) IsZero() bool { return s == Step{} }

// String returns the file's text without a newline, such as "2_check_cluster_step".
func (s Step) String() string {
	if s.IsZero() {
		return ""
	}
	text := strconv.Itoa(s.Number) + "_" + s.Name
	if s.Type != "" {
		text += typeMark + s.Type
	}
	return text
}

const typeMark = ", type: "

// ParseStep reads the text of a step file. The error matches [ErrInvalid].
func ParseStep(text string) (Step, error) {
	line := strings.TrimSpace(text)
	if line == "" {
		return Step{}, nil
	}
	line, kind, _ := strings.Cut(line, typeMark)
	number, name, ok := strings.Cut(line, "_")
	n, err := strconv.ParseUint(number, 10, 8)
	if err != nil || !ok || strings.ContainsAny(line+kind, "\r\n") {
		return Step{}, fmt.Errorf("%w: step %q: want a number and a name, as in 2_check_cluster_step", ErrInvalid, text)
	}
	return Step{int(n), name, kind}, nil
}

// Steps returns the steps that a tool writes to a task's step file, in order. For the start task of
// gs_ddr, each step also carries the storage type. The file can be missing during the first step.
func (t Tool) Steps(task Task) []Step {
	promote := []Step{
		{Number: 0, Name: "check_cluster_status_done_for_failover"}, {Number: 1, Name: "start_etcd_done_for_failover"},
		{Number: 2, Name: "stop_cluster_done_for_failover"}, {Number: 3, Name: "set_backup_open_for_failover"},
	}
	const started = "start_primary_dn_done"
	switch {
	case t == DDR:
		return ddrSteps(task)
	case task == TaskStartPrimary || task == TaskStartStandby:
		return []Step{
			{Number: 2, Name: "check_cluster_step"}, {Number: 3, Name: "set_wal_segments_step"}, {Number: 4, Name: "set_wal_segments_step"},
			{Number: 5, Name: "set_wal_segments_step"}, {Number: 6, Name: "set_guc_step"}, {Number: 7, Name: "build_dn_instance_step"},
			{Number: 8, Name: "start_cluster_step"},
		}
	case task == TaskStop:
		return []Step{
			{Number: 2, Name: "check_cluster_step"}, {Number: 3, Name: "remove_config_step"},
			{Number: 4, Name: "remove_pg_hba_step"}, {Number: 5, Name: "update_config_step"},
		}
	case task == TaskSwitchoverStandby:
		return []Step{
			{Number: 1, Name: "streaming_disaster_set_master_in_switchover"}, {Number: 2, Name: "stop_cluster_for_switchover"},
			{Number: 3, Name: "set_backup_open_2_done"}, {Number: 4, Name: "start_cluster_done"},
		}
	case task == TaskSwitchoverPrimary:
		return append(promote, Step{Number: 5, Name: started})
	case task == TaskFailover:
		return append(promote, Step{Number: 4, Name: "remove_hba_repl_done_for_failover"}, Step{Number: 5, Name: started})
	}
	return nil
}

func ddrSteps(task Task) []Step {
	switch task {
	case TaskStartPrimary, TaskStartStandby:
		return []Step{
			{Number: 2, Name: "check_cluster_step"}, {Number: 3, Name: "set_datanode_guc_step"}, {Number: 4, Name: "stop_cluster_step"},
			{Number: 5, Name: "start_primary_cluster_step"}, {Number: 6, Name: "build_dn_instance_step"},
			{Number: 7, Name: "set_cm_guc_step"}, {Number: 8, Name: "start_cluster_step"},
		}
	case TaskStop:
		return []Step{{Number: 2, Name: "check_cluster_step"}, {Number: 3, Name: "remove_config_step"}}
	case TaskSwitchoverStandby:
		return []Step{
			{Number: 1, Name: "dorado_disaster_stop_cluster_for_switchover"}, {Number: 2, Name: "set_remote_replication_pairs_for_switchover"},
			{Number: 3, Name: "set_cluster_guc_done"}, {Number: 4, Name: "start_cluster_done"},
		}
	case TaskSwitchoverPrimary, TaskFailover:
		return []Step{
			{Number: 0, Name: "dorado_disaster_stop_cluster_for_failover"}, {Number: 1, Name: "set_remote_replication_pairs_for_failover"},
			{Number: 2, Name: "set_cluster_guc_for_failover_done"}, {Number: 3, Name: "start_cluster_done"},
		}
	}
	return nil
}
