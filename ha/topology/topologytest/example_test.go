// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topologytest_test

import (
	"context"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/topologytest"
)

// A driver's test starts a primary and two replicas, and passes them to the suite.
func Example() {
	var (
		t       *testing.T      // the parameter of the test function
		driver  topology.Driver // the driver to test
		servers interface {     // the test's own access to the servers
			Insert(ctx context.Context, address string) error
			Count(ctx context.Context, address string) (int, error)
			Kill(address string)
		}
	)
	topologytest.TestOperations(t, topologytest.Cluster{
		Driver:  driver,
		Parents: map[string]string{"127.0.0.1:5001": "", "127.0.0.1:5002": "127.0.0.1:5001", "127.0.0.1:5003": "127.0.0.1:5001"},
		Ports:   []uint16{5001, 5002, 5003},
		Write:   servers.Insert,
		Count:   servers.Count,
		Kill:    servers.Kill,
	})
}
