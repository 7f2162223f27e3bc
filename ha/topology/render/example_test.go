// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package render_test

import (
	"log"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/render"
)

// This example draws a primary and its replica as text. Mermaid and SVG take the same arguments.
func Example() {
	// Collector.Discover of package topology reads such a snapshot from running servers.
	now, position := time.Now(), topology.Position{LSN: 0x3000000, Timeline: 1}
	primary := topology.Member{
		Address: "db1:5432", Kind: topology.PostgreSQL, Version: "17.2", Role: topology.Primary, Writable: true,
		Seen: now, Received: position, Applied: position,
	}
	replica := primary
	replica.Address, replica.Role, replica.Writable, replica.Parent = "db2:5432", topology.Replica, false, primary.Address
	replica.Upstream = &topology.Upstream{Address: primary.Address, State: topology.Streaming, Applying: true}
	snapshot := topology.Snapshot{Kind: topology.PostgreSQL, Taken: now, Members: []topology.Member{primary, replica}}

	if err := render.Text(os.Stdout, snapshot, topology.Analyze(snapshot, topology.Thresholds{})); err != nil {
		log.Fatal(err)
	}
	// Output:
	// PostgreSQL 17.2, 2 members
	//
	// MEMBER       NAME  ROLE     STATE      LAG  SYNC
	// db1:5432           primary  writable
	// └─ db2:5432        standby  streaming  0    async
	//
	// No problems found.
}
