// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guard_test

import (
	"context"
	"log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/guard"
)

// This example adds a guard to a manager. In lease mode, the guard kills the server if the manager
// freezes or dies.
func Example() {
	helper := guard.Helper() // call this first in main: in the guard's process it does not return

	var cfg ha.Config // fill in the cluster, the member, its engine and the store; see package ha
	watchdog, err := guard.New(guard.Config{Helper: helper, DataDir: "/var/lib/gausskit/data"})
	if err != nil {
		log.Fatal(err)
	}
	defer watchdog.Close()
	cfg.Watchdog = watchdog
	if err := ha.Run(context.Background(), cfg); err != nil {
		log.Print(err)
	}
}
