// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// The primary counts as dead because its replicas have lost it, too.
func Example() {
	// Collector.Discover reads such a snapshot from running servers.
	now := time.Now()
	snapshot := topology.Snapshot{Kind: topology.PostgreSQL, Taken: now, Members: []topology.Member{
		{Address: "db1:5432", Role: topology.Primary, Seen: now.Add(-time.Minute), Failure: topology.Refused, Error: "connection refused"},
	}}
	for i, address := range []string{"db2:5432", "db3:5432"} {
		position := []topology.Position{{LSN: 0x3000000, Timeline: 1}, {LSN: 0x3000400, Timeline: 1}}[i]
		snapshot.Members = append(snapshot.Members, topology.Member{
			Address: address, Role: topology.Replica, Parent: "db1:5432", Seen: now, Received: position, Applied: position,
			Upstream: &topology.Upstream{Address: "db1:5432", State: topology.Connecting, Applying: true},
		})
	}

	for _, p := range topology.Analyze(snapshot, topology.Thresholds{}) {
		fmt.Println(p.Severity, p.Code, p.Member)
	}
	// Output: critical dead-primary db1:5432
}
