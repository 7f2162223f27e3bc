// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf_test

import (
	"fmt"
	"log"

	"github.com/gausskit/gausskit/dcf"
)

// This example parses the group status that a follower reports.
func ExampleParseStreamInfo() {
	info, err := dcf.ParseStreamInfo(`{"stream_id":1,"local_node_id":2,"role":"FOLLOWER","term":2,"run_mode":0,"work_mode":0,` +
		`"is_in_major":1,"commit_index":502,"leader_id":1,"leader_ip":"10.0.0.1","leader_port":7001,` +
		`"nodes":[{"node_id":1,"ip":"10.0.0.1","port":7001,"role":"LEADER"},{"node_id":2,"ip":"10.0.0.2","port":7001,"role":"FOLLOWER"}]}`)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(info.Role, info.Leader.ID, info.Commit, info.RunMode)
	// Output: FOLLOWER 1 502 normal
}
