// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/postgres"
)

// This example monitors a PostgreSQL cluster, and replaces its primary if it fails.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	driver := postgres.New(postgres.Config{Credentials: topology.Credentials{User: "postgres", Password: os.Getenv("PGPASSWORD")}})
	defer driver.Close()
	m, err := monitor.New(monitor.Config{
		Store:    memory.New(), // use etcd, so that an operation survives a restart of the monitor
		Drivers:  []topology.Driver{driver},
		Settings: monitor.Settings{Clusters: []monitor.ClusterSettings{{Name: "orders", Seeds: []string{"db1:5432"}, Recover: true}}},
	})
	if err != nil {
		log.Fatal(err)
	}
	m.Run(ctx)
}
