// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func memoryStats() (stats runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats
}

// BenchmarkThousandClusters monitors 1,000 three-member clusters on one core. Each iteration polls
// every cluster once. The servers are simulated in memory; BenchmarkProbe measures the cost of
// polling real servers.
func BenchmarkThousandClusters(b *testing.B) {
	const clusters = 1000
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	driver, store := new(servers), memory.New()
	defer store.Close()
	cfg := monitor.Config{Store: store, Drivers: []topology.Driver{driver}}
	for i := range clusters {
		name := fmt.Sprint("c", i, "-")
		driver.add(name, 2)
		cfg.Clusters = append(cfg.Clusters, monitor.ClusterSettings{Name: name, Seeds: []string{name + "0:1"}})
	}
	m, err := monitor.New(cfg)
	if err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { m.Run(ctx) })
	await := func(polls uint64) {
		for m.Status().Polls < polls {
			<-time.After(10 * time.Millisecond)
		}
	}
	await(3 * clusters)
	start, polls := cpuTime(b), m.Status().Polls
	for b.Loop() {
		polls += clusters
		await(polls)
	}
	b.ReportMetric(float64((cpuTime(b)-start).Milliseconds())/float64(b.N), "cpu-ms/op")
	b.ReportMetric(float64(memoryStats().Sys)/(1<<20), "MiB")
	for _, c := range m.Clusters() {
		if c.Up != 3 {
			b.Fatalf("cluster = %+v, want 3 members up", c.Summary)
		}
	}
}

// BenchmarkProbe measures the monitor's overhead for probing one PostgreSQL server.
func BenchmarkProbe(b *testing.B) {
	const connections = 8
	c := pgtest.New(b)
	c.Standby("a", c.Primary)
	c.Standby("b", c.Primary)
	probe := func(d topology.Driver, i int) {
		if _, err := d.Probe(b.Context(), c.Servers[i%len(c.Servers)].Address); err != nil {
			b.Fatal(err)
		}
	}
	var drivers []topology.Driver
	before := memoryStats()
	for range connections {
		d := postgres.New(postgres.Config{Credentials: c.Credentials()})
		defer d.Close()
		drivers = append(drivers, d)
		for i := range c.Servers {
			probe(d, i)
		}
	}
	after, start := memoryStats(), cpuTime(b)
	for i := 0; b.Loop(); i++ {
		probe(drivers[0], i)
	}
	b.ReportMetric(float64((cpuTime(b)-start).Microseconds())/float64(b.N), "cpu-µs/op")
	b.ReportMetric((float64(after.HeapAlloc)-float64(before.HeapAlloc))/1024/float64(connections*len(c.Servers)), "KiB/server")
}
