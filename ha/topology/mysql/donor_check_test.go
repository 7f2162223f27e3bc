// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestIncompleteDonorIsNotCloned(t *testing.T) {
	b := newBed(t, mysqltest.MySQL, mysqltest.Options{Parents: []int{0}, Async: true})
	primary, replica := b.Servers[0], b.Servers[1]
	primary.Exec("CREATE TABLE app.discarded (id INT PRIMARY KEY)", "ALTER TABLE app.discarded DISCARD TABLESPACE",
		"CREATE TABLE app.orders (id INT PRIMARY KEY)", "INSERT INTO app.orders VALUES (1)")
	b.Sync(primary, replica)
	primary.Stop()
	testkit.Must(t, os.Remove(filepath.Join(b.member(0).DataDir, "app", "orders.ibd")))
	primary.Start()
	b.refresh()
	wantError(t, b.withHosts().Rebuild(b.ctx, b.member(1), b.member(0)), `lacks the file of the tablespace "app/orders"`)
	if got := replica.Value("SELECT COUNT(*) FROM app.orders"); got != "1" {
		t.Errorf("after the refused rebuild, the replica has %s rows, want 1", got)
	}

	primary.Exec("SET GLOBAL read_only=OFF", "DROP TABLE app.orders")
	testkit.Must(t, b.withHosts().Rebuild(b.ctx, b.member(1), b.member(0)))
}
