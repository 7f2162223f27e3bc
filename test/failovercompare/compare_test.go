// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package failovercompare

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

var orchestrator = flag.String("orchestrator", "", "path of Orchestrator's binary; without it, only gausskit is measured")

// contestant is a failover manager and the replica settings that it requires.
type contestant struct {
	name string
	// prepare is called once for a series of trials.
	prepare  func(*testing.B) starter
	cycle    time.Duration // the longest time between two polls
	replicas []string      // SQL statements to run on the replicas
}

// starter returns when a new manager is ready to perform a recovery of the cluster.
type starter func(*mysqltest.Cluster) (stop func())

func contestants() []contestant {
	ours := []string{"CHANGE REPLICATION SOURCE TO SOURCE_HEARTBEAT_PERIOD=0.2, SOURCE_CONNECT_RETRY=1"}
	theirs := []string{"SET GLOBAL replica_net_timeout=4", "CHANGE REPLICATION SOURCE TO SOURCE_HEARTBEAT_PERIOD=2, SOURCE_CONNECT_RETRY=1, SOURCE_RETRY_COUNT=86400"}
	return []contestant{
		{"gausskit-defaults", prepareMonitor(0, 0), time.Second / 2, nil},
		{"gausskit-advised", prepareMonitor(0, 0), time.Second / 2, ours},
		{"gausskit-short-timeouts", prepareMonitor(100*time.Millisecond, 300*time.Millisecond), time.Second / 2,
			[]string{"CHANGE REPLICATION SOURCE TO SOURCE_HEARTBEAT_PERIOD=0.1, SOURCE_CONNECT_RETRY=1"}},
		{"orchestrator-defaults", prepareOrchestrator(5, nil), 6 * time.Second, nil},
		{"orchestrator-advised", prepareOrchestrator(5, nil), 6 * time.Second, theirs},
		{"orchestrator-advised-poll-1s", prepareOrchestrator(1, nil), 2 * time.Second, theirs},
		{"orchestrator-minimal-timeouts", prepareOrchestrator(1, map[string]any{"MySQLConnectTimeoutSeconds": 1, "MySQLDiscoveryReadTimeoutSeconds": 1}),
			2 * time.Second, append([]string{"SET GLOBAL replica_net_timeout=1"}, ours...)},
	}
}

// BenchmarkFailover measures the time from a fault until a new primary acknowledges its first
// write. It also counts the acknowledged rows that are missing on the new primary. Run it with
// -benchtime 9x.
func BenchmarkFailover(b *testing.B) {
	c := mysqltest.NewCluster(b, mysqltest.MySQL, mysqltest.Options{Parents: []int{0, 0}, SlowHeartbeat: true, Arguments: []string{"--report-host=127.0.0.1"}})
	for _, who := range contestants() {
		for _, fault := range []struct {
			name   string
			inject func(*mysqltest.Server)
		}{{"killed", (*mysqltest.Server).Kill}, {"silent", (*mysqltest.Server).Freeze}} {
			b.Run(who.name+"/"+fault.name, func(b *testing.B) {
				if strings.HasPrefix(who.name, "orchestrator") && *orchestrator == "" {
					b.Skip("set -orchestrator")
				}
				var outages []float64
				var lost int
				var load float64
				start := who.prepare(b)
				for b.Loop() {
					outage, missing := trial(b, c, who, start, fault.inject)
					outages, lost, load = append(outages, outage.Seconds()), lost+missing, max(load, loadAverage())
				}
				b.Logf("outages in seconds: %.2f", outages)
				slices.Sort(outages)
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(outages[0], "min-s")
				b.ReportMetric(outages[len(outages)/2], "median-s")
				b.ReportMetric(outages[len(outages)-1], "max-s")
				b.ReportMetric(float64(lost), "rows-lost")
				b.ReportMetric(load, "load")
			})
		}
	}
}

func loadAverage() float64 {
	text, _ := os.ReadFile("/proc/loadavg") // the load is reported as 0 on systems without /proc
	first, _, _ := strings.Cut(string(text), " ")
	load, _ := strconv.ParseFloat(first, 64)
	return load
}

func trial(b *testing.B, c *mysqltest.Cluster, who contestant, start starter, inject func(*mysqltest.Server)) (outage time.Duration, lost int) {
	c.Reset()
	for _, replica := range c.Servers[1:] {
		replica.Exec(slices.Concat([]string{"STOP REPLICA"}, who.replicas, []string{"START REPLICA"})...)
	}
	defer start(c)()

	ctx, stop := context.WithTimeout(b.Context(), 3*time.Minute)
	defer stop()
	var (
		first     sync.Once
		successor *mysqltest.Server
		resumed   time.Time
	)
	// Two clients write to the primary. Each replica also has a client that waits until the replica
	// accepts writes.
	clients := rowtest.NewGroup(ctx)
	for _, s := range append([]*mysqltest.Server{c.Servers[0]}, c.Servers...) {
		db := mysqltest.Open(b, s.Address, mysqltest.Application)
		clients.Go(20*time.Millisecond, func(ctx context.Context, n int64) error {
			_, err := db.ExecContext(ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", n))
			if err == nil && s != c.Servers[0] {
				first.Do(func() { successor, resumed = s, time.Now() })
				stop()
			}
			return err
		})
	}
	<-time.After(time.Second + rand.N(who.cycle)) // inject the fault at a random point in the polling cycle
	failed := time.Now()
	inject(c.Servers[0])
	<-ctx.Done()
	clients.Stop()
	if successor == nil || resumed.Before(failed) || clients.Len() < 2 {
		b.Fatalf("no failover after the fault; %d rows were acknowledged", clients.Len())
	}
	rows, err := successor.Rows(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return resumed.Sub(failed), len(rowtest.Absent(clients.Rows(), rows))
}
