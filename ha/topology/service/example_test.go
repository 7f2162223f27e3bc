// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/topology/service"
)

// This example is a complete monitor, configured by a file.
func Example() {
	launcher := embedded.Helper() // call this first in main: in the store's process it does not return
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg, err := service.Load(service.DefaultFile)
	if err != nil {
		log.Fatal(err)
	}
	s, err := service.Open(ctx, &cfg, launcher)
	if err != nil {
		log.Fatal(err)
	}
	defer s.Close()
	s.Monitor.Run(ctx)
}

func ExampleParse() {
	cfg, err := service.Parse("monitor.yaml", []byte(`
clusters:
  - {name: orders, seeds: [db1:5432, db2:5432], recover: true}
postgresql: {user: postgres, password: {env: PGPASSWORD}}
`))
	if err != nil {
		log.Fatal(err)
	}
	for _, c := range cfg.Clusters {
		fmt.Println(c.Name, c.Seeds, c.Recover)
	}
	// Output: orders [db1:5432 db2:5432] true
}
