// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/postgres"
)

// This example discovers a PostgreSQL cluster from one address, and lists its members and problems.
func Example() {
	driver := postgres.New(postgres.Config{Credentials: topology.Credentials{User: "monitor", Password: os.Getenv("MONITOR_PASSWORD")}})
	defer driver.Close()
	collector := topology.Collector{Drivers: []topology.Driver{driver}}
	snapshot, err := collector.Discover(context.Background(), "db1:5432")
	if err != nil {
		log.Fatal(err)
	}
	for _, m := range snapshot.Members {
		fmt.Println(m.Address, m.Role, m.Applied)
	}
	for _, p := range topology.Analyze(snapshot, topology.Thresholds{}) {
		fmt.Println(p.Severity, p.Evidence)
	}
}
