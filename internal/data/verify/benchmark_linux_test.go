// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package verify_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// processorSeconds adds the user and system times that begin at a field of /proc/PID/stat.
func processorSeconds(b *testing.B, pid string, field int) (seconds float64) {
	const ticksPerSecond, firstAfterName = 100, 3
	stat, err := os.ReadFile("/proc/" + pid + "/stat")
	testkit.Must(b, err)
	_, rest, _ := strings.Cut(string(stat), ") ")
	for _, text := range strings.Fields(rest)[field-firstAfterName:][:2] {
		ticks, err := strconv.ParseFloat(text, 64)
		testkit.Must(b, err)
		seconds += ticks / ticksPerSecond
	}
	return seconds
}

// BenchmarkQuickWithManyTables prints the processor time of the quick check of 20,000 tables, each with one row and a
// primary key.
func BenchmarkQuickWithManyTables(b *testing.B) {
	const tables, perStatement, ownTime, childrensTime = 20_000, 500, 14, 16
	p := pgtest.New(b, "shared_buffers = 128MB", "autovacuum = off", "shared_preload_libraries = pg_stat_statements").Primary
	for first := 0; first < tables; first += perStatement {
		p.SQL(fmt.Sprintf(`DO $$BEGIN FOR i IN %d..%d LOOP EXECUTE format('CREATE TABLE t%%1$s (id int PRIMARY KEY); INSERT INTO t%%1$s VALUES (1)', i); END LOOP; END$$`, first, first+perStatement-1))
	}
	lock, err := os.ReadFile(filepath.Join(p.DataDir, "postmaster.pid"))
	testkit.Must(b, err)
	postmaster := strings.Fields(string(lock))[0]
	for _, variant := range [][2]string{{"plain", "CHECKPOINT"}, {"amcheck", "CREATE EXTENSION amcheck"}} {
		p.SQL(variant[1])
		b.Run(variant[0], func(b *testing.B) {
			manager, backend := -processorSeconds(b, "self", ownTime), -processorSeconds(b, postmaster, childrensTime)
			for b.Loop() {
				if report, err := verify.Quick(b.Context(), connector(p)); err != nil || len(report.Findings) > 0 || report.Relations < 2*tables {
					b.Fatalf("Quick = %+v, %v; want all relations and no finding", report, err)
				}
			}
			p.Await("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'gausskit:verify'", "0")
			manager, backend = manager+processorSeconds(b, "self", ownTime), backend+processorSeconds(b, postmaster, childrensTime)
			b.ReportMetric(manager/float64(b.N), "manager-cpu-s")
			b.ReportMetric(backend/float64(b.N), "backend-cpu-s")
			b.ReportMetric((manager+backend)/float64(b.N), "total-cpu-s")
		})
	}
}
