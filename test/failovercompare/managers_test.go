// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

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
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// prepareMonitor returns the function that prepares the monitor with a polling interval and a timeout
// for its probes. Zero means the default.
func prepareMonitor(interval, timeout time.Duration) func(*testing.B) starter {
	settings := monitor.Settings{Poll: monitor.Poll{Timeout: timeout}, Recovery: monitor.Recovery{Interval: interval}}
	return func(b *testing.B) starter {
		return func(c *mysqltest.Cluster) func() { return startMonitor(b, c, settings) }
	}
}

// startMonitor runs the monitor. Like Orchestrator, it keeps its records in memory.
func startMonitor(b *testing.B, c *mysqltest.Cluster, settings monitor.Settings) (stop func()) {
	settings.Clusters = []monitor.ClusterSettings{{Name: "c", Seeds: []string{c.Servers[0].Address}, Recover: true}}
	store := memory.New()
	driver := mysql.New(mysql.Config{Credentials: topology.Credentials{User: mysqltest.Operator, Password: mysqltest.Password}, OptionFiles: []string{}})
	m, err := monitor.New(monitor.Config{Settings: settings, Store: store, Drivers: []topology.Driver{driver}})
	testkit.Must(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	running.Go(func() { m.Run(ctx) })
	mysqltest.Eventually(b, "the monitor", func() error {
		if v, _ := m.Cluster("c"); v.Up != len(c.Servers) || v.Failover == nil || !v.Failover.NoLoss {
			return fmt.Errorf("%+v", v.Summary)
		}
		return nil
	})
	return func() {
		cancel()
		running.Wait()
		testkit.Must(b, errors.Join(driver.Close(), store.Close()))
	}
}

// prepareOrchestrator returns the function that prepares Orchestrator with a polling interval and
// further settings. Orchestrator performs no recovery until three intervals after its start, so the
// process for each trial is started one trial ahead. It knows no server until its turn.
func prepareOrchestrator(pollSeconds int, tuning map[string]any) func(*testing.B) starter {
	return func(b *testing.B) starter {
		next := launchOrchestrator(b, pollSeconds, tuning)
		return func(c *mysqltest.Cluster) (stop func()) {
			o := next
			next = launchOrchestrator(b, pollSeconds, tuning)
			// In the second round, the replicas learn the name of their cluster.
			for _, s := range slices.Concat(c.Servers, c.Servers) {
				mysqltest.Eventually(b, "Orchestrator", func() error { return o.discover(s) })
			}
			<-time.After(time.Until(o.ready))
			return o.stop
		}
	}
}

type orchestratorProcess struct {
	address string
	ready   time.Time // when recoveries begin
	stop    func()
}

// launchOrchestrator starts Orchestrator on the loopback interface, with recovery enabled and an
// otherwise minimal configuration.
func launchOrchestrator(b *testing.B, pollSeconds int, tuning map[string]any) orchestratorProcess {
	ports, err := freeport.Take(1)
	testkit.Must(b, err)
	o, dir := orchestratorProcess{address: fmt.Sprint("127.0.0.1:", ports[0])}, b.TempDir()
	settings := map[string]any{
		"ListenAddress": o.address, "BackendDB": "sqlite", "SQLite3DataFile": ":memory:",
		"MySQLTopologyUser": mysqltest.Root, "MySQLTopologyPassword": mysqltest.Password,
		"HostnameResolveMethod": "none", "MySQLHostnameResolveMethod": "none", "DiscoverByShowSlaveHosts": true,
		"InstancePollSeconds": pollSeconds, "RecoverMasterClusterFilters": []string{"*"},
	}
	maps.Copy(settings, tuning)
	text, err := json.Marshal(settings)
	testkit.Must(b, err)
	file := filepath.Join(dir, "settings.json")
	testkit.Must(b, os.WriteFile(file, text, 0o600))
	cmd := exec.Command(*orchestrator, "-config", file, "http")
	cmd.Dir = dir
	testkit.Must(b, cmd.Start())
	o.stop = sync.OnceFunc(func() {
		testkit.Must(b, cmd.Process.Kill())
		_ = cmd.Wait() // an error is expected because the process was killed
	})
	b.Cleanup(o.stop)
	mysqltest.Eventually(b, "Orchestrator", func() error { return o.get("lb-check") })
	o.ready = time.Now().Add(time.Duration(3*pollSeconds) * time.Second)
	return o
}

func (o orchestratorProcess) discover(s *mysqltest.Server) error {
	return o.get(fmt.Sprint("discover/127.0.0.1/", s.Port))
}

func (o orchestratorProcess) get(path string) error {
	response, err := http.Get("http://" + o.address + "/api/" + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s", path, response.Status)
	}
	return nil
}
