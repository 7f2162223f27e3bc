// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package monitorapi

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

func watch(t *testing.T, driver topology.Driver, seeds ...string) *bed {
	t.Helper()
	t.Cleanup(func() { _ = driver.Close() }) // only closes connections
	b := newBed(t, monitor.Config{Drivers: []topology.Driver{driver}, Settings: monitor.Settings{Clusters: []monitor.ClusterSettings{{Name: "shop", Seeds: seeds}}}})
	b.awaitTree(seeds[0], len(seeds)-1)
	return b
}

// awaitTree waits until a primary has the given number of direct replicas that are replicating.
func (b *bed) awaitTree(primary string, replicas int) {
	b.Helper()
	b.await("shop", fmt.Sprint(replicas, " replicas of ", primary), func(c monitor.Cluster) bool {
		n := 0
		for _, m := range c.Snapshot.Children(primary) {
			if m.Replicating() {
				n++
			}
		}
		return c.Primary == primary && c.Running == nil && n == replicas
	})
}

func slashed(address string) string { return strings.Replace(address, ":", "/", 1) }

func portOf(address string) string { return fmt.Sprint(keyOf(address).Port) }

func TestOperationsOnPostgreSQL(t *testing.T) {
	c := pgtest.New(t)
	p, a, z := c.Primary.Address, c.Standby("a", c.Primary).Address, c.Standby("z", c.Primary).Address
	b := watch(t, postgres.New(postgres.Config{Credentials: c.Credentials(), Hosts: c.Hosts()}), p, a, z)

	move := fmt.Sprintf(`{"operation": "move", "member": %q, "to": %q`, z, a)
	plan := call[recovery.Plan](b, http.StatusOK, "POST "+shop+"/operations?dryRun=true", move+"}")
	if plan.Refusal != "" || len(plan.Steps) == 0 || len(call[[]recovery.Record](b, http.StatusOK, "GET /api/v1/history", "")) != 0 {
		t.Fatalf("dry run: %+v", plan)
	}
	if e := call[httpapi.Error](b, http.StatusConflict, "POST "+shop+"/operations", move+`, "state": "outdated"}`); e.Code != httpapi.CodeStale {
		t.Errorf("error for an outdated plan = %+v, want CodeStale", e)
	}
	started := call[recovery.Record](b, http.StatusAccepted, "POST "+shop+"/operations?wait=0s", move+fmt.Sprintf(`, "state": %q}`, plan.State))
	if r := call[recovery.Record](b, http.StatusOK, "GET /api/v1/operations/"+url.PathEscape(started.ID)+"?wait=1m", ""); r.Outcome != recovery.Done || r.Actor != "ops" {
		t.Fatalf("operation = %+v, want it done by ops", r)
	}
	b.awaitTree(p, 1)

	call[httpapi.Error](b, http.StatusConflict, "POST "+shop+"/operations", `{"operation": "failover"}`)
	b.legacy("GET /api/recover/"+slashed(p), "Code", "ERROR")

	b.legacy("GET /api/stop-replica/"+slashed(z), "Details.Slave_IO_Running", "false", "Details.Slave_SQL_Running", "false")
	b.legacy("GET /api/start-replica/"+slashed(z), "Details.Slave_IO_Running", "true", "Details.Slave_SQL_Running", "true")
	b.legacy("GET /api/set-read-only/"+slashed(z), "Details.ReadOnly", "true")
	b.legacy("GET /api/set-read-only/"+slashed(p), "Details.ReadOnly", "true")
	b.legacy("GET /api/set-writeable/"+slashed(p), "Details.ReadOnly", "false")

	b.legacy("PUT /api/opengauss/stop/1/"+slashed(z), "Code", "OK")
	b.legacy("PUT /api/opengauss/start/1/"+slashed(z)+"/cascade", "Code", "OK")
	b.legacy("PUT /api/opengauss/build/1/"+slashed(z)+"/standby", "Code", "OK")
	b.awaitTree(p, 2)
	b.legacy("PUT /api/opengauss/switchover/1/"+slashed(a), "Detail.plan.target", a)
	b.awaitTree(a, 2)
	c.Server(a).Kill()
	b.await("shop", "a dead primary", func(c monitor.Cluster) bool { return c.Worst == topology.DeadPrimary })
	b.legacy("GET /api/force-master-takeover/shop/"+slashed(z), "Details.SuccessorKey.Port", portOf(z))
	c.Server(z).Await("SELECT pg_is_in_recovery()::text", "false")
}

func TestLegacyOperationsOnMySQL(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		c := mysqltest.NewCluster(t, f, mysqltest.Options{Parents: []int{0, 0}})
		p, a, z := c.Servers[0].Address, c.Servers[1].Address, c.Servers[2].Address
		login := func(user string) topology.Credentials {
			return topology.Credentials{User: user, Password: mysqltest.Password}
		}
		options := filepath.Join(t.TempDir(), "my.cnf")
		if err := os.WriteFile(options, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		b := watch(t, mysql.New(mysql.Config{Credentials: login(mysqltest.Operator), Replication: login(mysqltest.Replication), OptionFiles: []string{options}}), p, a, z)

		b.legacy("GET /api/instance/"+slashed(a), "ServerID", "2", "Binlog_format", "ROW", "Slave_IO_Running", "true", "UsingOracleGTID", fmt.Sprint(f == mysqltest.MySQL))
		b.legacy("GET /api/stop-replica/"+slashed(z), "Details.Slave_IO_Running", "false", "Details.Slave_SQL_Running", "false")
		b.legacy("GET /api/stop-replica/"+slashed(a), "Code", "ERROR") // the only replica that still acknowledges commits
		b.legacy("GET /api/start-replica/"+slashed(z), "Details.Slave_IO_Running", "true", "Details.Slave_SQL_Running", "true")
		b.legacy("GET /api/set-read-only/"+slashed(p), "Details.ReadOnly", "true")
		b.legacy("GET /api/set-writeable/"+slashed(a), "Code", "ERROR")
		b.legacy("GET /api/set-writeable/"+slashed(p), "Details.ReadOnly", "false")
		b.legacy("GET /api/move-gtid/"+slashed(z)+"/"+slashed(a), "Details.MasterKey.Port", portOf(a))
		b.legacy("GET /api/move-up/"+slashed(a), "Code", "ERROR")
		b.legacy("GET /api/move-up/"+slashed(z), "Details.MasterKey.Port", portOf(p))
		b.legacy("GET /api/move-below-gtid/"+slashed(z)+"/"+slashed(a), "Details.MasterKey.Port", portOf(a))
		b.legacy("GET /api/move-up-replicas/"+slashed(a), "Details.*.Key.Port", portOf(z))
		b.legacy("GET /api/restart-replica/"+slashed(z), "Details.Slave_IO_Running", "true", "Details.MasterKey.Port", portOf(p))
		b.legacy("GET /api/tag/"+slashed(a)+"/osc/false", "Code", "OK")
		b.legacy("GET /api/tagged?tag=osc", "*.Port", portOf(a))
		b.legacy("GET /api/tag-value/"+slashed(a)+"/osc", "", "false")
		b.legacy("GET /api/cluster-osc-replicas/shop", "*.Key.Port", portOf(z))
		b.legacy("GET /api/set-cluster-alias/shop?alias=store", "Code", "OK")
		b.legacy("GET /api/topology-tags/store", "Code", "OK")
		b.legacy("GET /api/relocate/"+slashed(z)+"/"+slashed(a), "Details.MasterKey.Port", portOf(a))
		b.legacy("GET /api/relocate-replicas/"+slashed(a)+"/"+slashed(p), "Details.*.Key.Port", portOf(z))
		b.awaitTree(p, 2)
		b.legacy("GET /api/graceful-master-takeover-auto/shop/"+slashed(a), "Details.SuccessorKey.Port", portOf(a))
		b.legacy("GET /api/master/shop", "Key.Port", portOf(a))
		b.awaitTree(a, 2)

		c.Servers[1].Kill()
		b.await("shop", "a dead primary", func(c monitor.Cluster) bool { return c.Worst == topology.DeadPrimary })
		b.legacy("GET /api/audit-failure-detection/alias/store", "0.AnalysisEntry.AnalyzedInstanceKey.Port", portOf(a))
		b.legacy("GET /api/disable-global-recoveries", "Details", "disabled") // a recovery on request still runs
		for range 2 {
			b.legacy("GET /api/recover/"+slashed(a)+"/"+slashed(z), "Details.Port", portOf(z))
		}
		c.Servers[2].Exec("INSERT INTO app.ledger VALUES (1)")
		b.legacy("GET /api/audit-recovery/alias/shop", "*.IsSuccessful", "true true", "*.AnalysisEntry.AnalyzedInstanceKey.Port", portOf(a)+" "+portOf(p))
		b.legacy("GET /api/ack-all-recoveries?comment=seen", "Code", "OK")
		b.legacy("GET /api/audit-recovery?unacknowledged=true", "", "[]")
		b.legacy("GET /api/ack-recovery/cluster/shop?comment=seen", "Code", "OK")
	})
}
