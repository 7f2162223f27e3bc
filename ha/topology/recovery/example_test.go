// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery_test

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// This example plans the failover of a dead primary. Planning contacts no server.
func Example() {
	// Collector.Discover of package topology reads such a snapshot from running servers.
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

	driver := postgres.New(postgres.Config{})
	defer driver.Close()
	cluster := recovery.Preview(snapshot, driver)
	failover := cluster.Plan(recovery.Request{Operation: recovery.Failover})
	if failover.Refusal != "" {
		fmt.Println("refused:", failover.Refusal)
		return
	}
	fmt.Printf("new primary: %s, proven lossless: %t\n", failover.Target, failover.NoLoss)
	for _, step := range failover.Steps {
		fmt.Println(step.Text)
	}
	// Output:
	// new primary: db3:5432, proven lossless: false
	// fence db1:5432 with the fence hooks, or else stop its server
	// detach db2:5432 from db1:5432 and read its final position
	// detach db3:5432 from db1:5432 and read its final position
	// choose the new primary by the final positions
	// promote db3:5432
	// make db2:5432 follow db3:5432
	// allow writes on db3:5432
}
