// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package failovercompare

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
)

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// startMonitor runs the monitor with its default settings. Like Orchestrator, it keeps its records in memory.
func startMonitor(b *testing.B, c *mysqltest.Cluster) (stop func()) {
	store := memory.New()
	driver := mysql.New(mysql.Config{Credentials: topology.Credentials{User: mysqltest.Operator, Password: mysqltest.Password}, OptionFiles: []string{}})
	m, err := monitor.New(monitor.Config{
		Settings: monitor.Settings{Clusters: []monitor.ClusterSettings{{Name: "c", Seeds: []string{c.Servers[0].Address}, Recover: true}}},
		Store:    store, Drivers: []topology.Driver{driver},
	})
	must(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	running.Go(func() { m.Run(ctx) })
	mysqltest.Eventually(b, "the monitor", func() error {
		if v, _ := m.Cluster("c"); len(v.Snapshot.Members) != len(c.Servers) || !v.Failover.NoLoss {
			return fmt.Errorf("%+v", v.Summary)
		}
		return nil
	})
	return func() {
		cancel()
		running.Wait()
		must(b, errors.Join(driver.Close(), store.Close()))
	}
}

// orchestratorWarmUp is how long to wait after starting Orchestrator, which performs no recovery in
// its first 15 s.
const orchestratorWarmUp = 16 * time.Second

// startOrchestrator returns a function that starts Orchestrator on the loopback interface with
// recovery enabled. It uses a minimal configuration plus the settings in the tuning map.
func startOrchestrator(tuning map[string]any) func(*testing.B, *mysqltest.Cluster) func() {
	return func(b *testing.B, c *mysqltest.Cluster) (stop func()) {
		ports, err := freeport.Take(1)
		must(b, err)
		address, dir := fmt.Sprint("127.0.0.1:", ports[0]), b.TempDir()
		settings := map[string]any{
			"ListenAddress": address, "BackendDB": "sqlite", "SQLite3DataFile": ":memory:",
			"MySQLTopologyUser": mysqltest.Root, "MySQLTopologyPassword": mysqltest.Password,
			"HostnameResolveMethod": "none", "MySQLHostnameResolveMethod": "none", "DiscoverByShowSlaveHosts": true,
			"DiscoverySeeds": []string{c.Servers[0].Address}, "RecoverMasterClusterFilters": []string{"*"},
		}
		maps.Copy(settings, tuning)
		text, err := json.Marshal(settings)
		must(b, err)
		file := filepath.Join(dir, "settings.json")
		must(b, os.WriteFile(file, text, 0o600))
		cmd := exec.CommandContext(b.Context(), *orchestrator, "-config", file, "http")
		cmd.Dir = dir
		must(b, cmd.Start())
		mysqltest.Eventually(b, "Orchestrator", func() error {
			response, err := http.Get("http://" + address + "/api/all-instances")
			if err != nil {
				return err
			}
			defer response.Body.Close()
			var instances []json.RawMessage
			if err := json.NewDecoder(response.Body).Decode(&instances); err != nil || len(instances) == 0 {
				return errors.Join(errors.New("no instance is known"), err)
			}
			return nil
		})
		<-time.After(orchestratorWarmUp)
		return func() {
			must(b, cmd.Process.Kill())
			_ = cmd.Wait() // an error is expected because the process was killed
		}
	}
}
