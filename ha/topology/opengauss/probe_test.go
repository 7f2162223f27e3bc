// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// TestKindsOfClusters covers the cluster types that TestRealCluster does not set up. It uses sample
// rows in the format that real servers return.
func TestKindsOfClusters(t *testing.T) {
	const (
		channel = "localhost=fd00::1 localport=5433 remotehost=fd00::2 remoteport=6001"
		group   = `{"stream_id":1,"local_node_id":1,"role":"LEADER","term":1006,"run_mode":0,"work_mode":1,"hb_interval":1000,"elc_timeout":3000,
			"applied_index":13,"commit_index":13,"first_index":1,"last_index":13,"leader_id":1,"leader_ip":"10.0.0.1","leader_port":7783,
			"nodes":[{"node_id":1,"ip":"10.0.0.1","port":7783,"role":"LEADER"},{"node_id":2,"ip":"10.0.0.2","port":7783,"role":"FOLLOWER"}]}`
	)
	role := func(role, dbState, detail string) pgsql.Row {
		return pgsql.Row{"local_role": role, "db_state": dbState, "detail_information": detail, "may_monitor": "t"}
	}
	for want, s := range map[string]state{
		"primary [[fd00::2]:6000] &{dcf  LEADER 2 true true} [minority-mode no-replicas]": {
			server: role("Primary", "Normal", "Normal"), dcf: pgsql.Row{"dcf_replication_info": group},
			settings: pgsql.Row{"enable_dcf": "on", "replconninfo1": channel, "synchronous_standby_names": "*"},
		},
		"primary [] &{dcf   0 true false} [missing-rights]": {
			server: role("Primary", "Normal", "Normal"), dcf: pgsql.Row{}, settings: pgsql.Row{"enable_dcf": "on"},
		},
		"replica [10.0.0.1:5432] &{shared-storage 0:10.0.0.1:1611,1:10.0.0.2:1611 instance 1 2 true false} [no-primary]": {
			server:   role("Standby", "Normal", "Normal"),
			settings: pgsql.Row{"ss_enable_dms": "on", "ss_instance_id": "1", "ss_interconnect_url": "0:10.0.0.1:1611,1:10.0.0.2:1611"},
		},
		"replica [] &{shared-storage   0 true false} [no-primary missing-rights]": { // as a user with only MONADMIN sees it
			server: role("Standby", "Normal", "Normal"), settings: pgsql.Row{"ss_dss_data_vg_name": "+data"},
		},
		"main-standby [[fd00::2]:6000] <nil> [] streaming [fd00::2]:6000": {
			server: role("Main Standby", "Normal", "Normal"), receiver: pgsql.Row{"channel": "fd00::1:40000<--fd00::2:6001"},
			settings: pgsql.Row{"replconninfo2": channel + " iscrossregion=true"},
		},
		"replica [] <nil> [no-primary needs-rebuild] failed ": {server: role("Standby", "Need repair", "WAL segment removed"), settings: pgsql.Row{}},
		"primary [[fd00::2]:6000] <nil> [sync-fell-back no-replicas sync-not-strict]": {
			server: role("Primary", "Normal", "Normal"), settings: pgsql.Row{"replconninfo1": channel, "synchronous_standby_names": "*", "most_available_sync": "on"},
		},
		"primary [] <nil> [no-replicas]": {server: role("Normal", "Normal", "Normal"), settings: pgsql.Row{"synchronous_standby_names": "*"}},
	} {
		s.settings["port"] = "5432"
		m := s.member()
		m.Address = "self:5432"
		var codes []topology.Code
		for _, p := range topology.Analyze(topology.Snapshot{Members: []topology.Member{m}}, topology.Thresholds{}) {
			codes = append(codes, p.Code)
		}
		got := fmt.Sprint(m.Role, " ", m.Peers, m.Group, codes)
		if m.Upstream != nil {
			got += fmt.Sprint(" ", m.Upstream.State, " ", m.Upstream.Address)
		}
		if got != want {
			t.Errorf("\n got %s\nwant %s", got, want)
		}
	}
}
