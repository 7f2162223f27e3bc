// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func login(s *pgtest.Server, args ...string) []string {
	return append([]string{"-h", "127.0.0.1", "-p", fmt.Sprint(s.Port), "-U", pgtest.User}, args...)
}

// loaded returns a primary and a standby with pgbench's tables. The load writes no WAL.
func loaded(b *testing.B, mib int) *pgtest.Cluster {
	const mibPerScale = 15
	c := pgtest.New(b, "shared_buffers = 128MB", "autovacuum = off", "max_parallel_workers_per_gather = 0",
		"maintenance_work_mem = 512MB", "wal_level = minimal", "max_wal_senders = 0")
	p := c.Primary
	c.Run("pgbench", login(p, "-i", "-I", "dtgp", "-q", "-s", fmt.Sprint(mib/mibPerScale+1), "postgres")...)
	p.SQL("CREATE EXTENSION amcheck", "ANALYZE")
	p.Stop()
	p.Configure("wal_level = replica", "max_wal_senders = 4")
	p.Start()
	c.Standby("a", p)
	return c
}

// BenchmarkAgainstAmcheck compares the full check of a primary and a standby with pg_amcheck followed
// by a sequential read of the tables, also on both servers at once. GAUSSKIT_VERIFY_MIB sets the size.
func BenchmarkAgainstAmcheck(b *testing.B) {
	size := 64
	if text := os.Getenv("GAUSSKIT_VERIFY_MIB"); text != "" {
		_, err := fmt.Sscan(text, &size)
		testkit.Must(b, err)
	}
	c := loaded(b, size)
	var peak memoryPeak
	o := serveWith(b, c, peak.connector)
	o.Databases, o.Progress = []string{"postgres"}, peak.sample
	timeBaseline := func() time.Duration {
		began := time.Now()
		var servers sync.WaitGroup
		for _, s := range c.Servers {
			servers.Go(func() {
				c.Run("pg_amcheck", login(s, "postgres")...)
				c.Run("psql", login(s, "-Xc", "SELECT count(filler) FROM pgbench_accounts", "postgres")...)
			})
		}
		servers.Wait()
		return time.Since(began)
	}
	timeBaseline() // so that neither side pays for a cold cache
	var baseline, own time.Duration
	var bytes int64
	for b.Loop() {
		baseline += timeBaseline()
		began := time.Now()
		result := check(b, o)
		own += time.Since(began)
		if bytes = result.Bytes; len(result.Findings) > 0 {
			b.Fatalf("findings %v, want none", result.Findings)
		}
	}
	b.ReportMetric(float64(bytes)/(1<<20), "data-MiB")
	b.ReportMetric(own.Seconds()/float64(b.N), "verify-s")
	b.ReportMetric(baseline.Seconds()/float64(b.N), "amcheck+read-s")
	b.ReportMetric(own.Seconds()/baseline.Seconds(), "ratio")
	b.ReportMetric(peak.own/(1<<20), "peak-MiB")
	b.ReportMetric(peak.private/(1<<10), "backend-private-MiB")
	b.ReportMetric(peak.resident/(1<<10), "backend-peak-MiB")
}

// memoryPeak records the greatest use of memory during a check.
type memoryPeak struct {
	backends sync.Map // the keys are process IDs
	own      float64  // bytes that the Go runtime holds for the command and all agents
	private  float64  // KiB that the largest backend has between statements, without shared buffers; only on Linux
	resident float64  // KiB that it has had at any time, with shared buffers
}

func (p *memoryPeak) connector(s *pgtest.Server) verify.Connect {
	return func(ctx context.Context, database string) (*pgx.Conn, error) {
		conn, err := connector(s)(ctx, database)
		if err == nil {
			p.backends.Store(conn.PgConn().PID(), true)
		}
		return conn, err
	}
}

func (p *memoryPeak) sample(verify.Progress) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	p.own = max(p.own, float64(m.Sys-m.HeapReleased))
	for pid := range p.backends.Range {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the backend may have exited
		field := func(name string) (kib float64) {
			_, text, _ := strings.Cut(string(status), name)
			_, _ = fmt.Sscan(text, &kib) // a missing field is 0
			return kib
		}
		p.private, p.resident = max(p.private, field("RssAnon:")), max(p.resident, field("VmHWM:"))
	}
}
