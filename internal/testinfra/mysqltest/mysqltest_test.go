// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysqltest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
)

func TestCutStallsOnlyTheNamedTraffic(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		c := mysqltest.NewCluster(t, f, mysqltest.Options{Parents: []int{0}, Proxied: true})
		primary := c.Servers[0]
		app := mysqltest.Open(t, primary.Address, mysqltest.Application)

		primary.Cut(mysqltest.Clients)
		primary.Exec("INSERT INTO app.ledger VALUES (1)") // needs the replica's acknowledgement
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if err := app.PingContext(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("ping through a cut: %v; want DeadlineExceeded", err)
		}

		primary.Cut(mysqltest.Replicas)
		done := make(chan error, 1)
		go func() {
			_, err := app.ExecContext(t.Context(), "INSERT INTO app.ledger VALUES (2)")
			done <- err
		}()
		primary.Await("SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for semi-sync ACK%'", "1")
		primary.Cut(mysqltest.Nothing)
		if err := <-done; err != nil {
			t.Fatal(err)
		}

		primary.Kill()
		primary.Start()
		if got := primary.Value("SELECT CONCAT(COUNT(*), ' ', @@read_only + 0) FROM app.ledger"); got != "2 1" {
			t.Errorf("rows and read_only after a restart: %s", got)
		}
	})
}
