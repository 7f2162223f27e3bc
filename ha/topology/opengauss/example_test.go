// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
)

// This example discovers an openGauss cluster from one address, and lists its members and problems.
func Example() {
	driver := opengauss.New(opengauss.Config{Credentials: topology.Credentials{User: "monitor", Password: os.Getenv("MONITOR_PASSWORD")}})
	defer driver.Close()
	collector := topology.Collector{Drivers: []topology.Driver{driver}}
	snapshot, err := collector.Discover(context.Background(), "db1:26000")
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
