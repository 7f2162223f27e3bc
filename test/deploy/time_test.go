// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestTimeOfCreation prints the time that the command adds to the servers' own work on three bare hosts.
func TestTimeOfCreation(t *testing.T) {
	eachEngine(t, 3, func(l *lab) {
		l.describe("m1 m2 m3", "tls: true")
		began := time.Now()
		out := l.expect(0, "apply cluster.yaml --yes")
		total := time.Since(began).Seconds()
		servers := l.secondOf(out, "check") - l.secondOf(out, "wait for")
		packages := 0.0
		if l.engine == "postgresql" {
			packages = l.secondOf(out, "prepare m2: install gausskit") - l.secondOf(out, "prepare m2: install the packages")
		}
		l.Logf("the command took %.1f s: %.1f s for the servers to create and copy the database, %.1f s for apt-get, and %.1f s for the rest",
			total, servers, packages, total-servers-packages)
		l.timeRunsWithoutChanges()
	})
}

// secondOf returns the time at which the command has begun a step.
func (l *lab) secondOf(output, step string) (second float64) {
	l.Helper()
	before, _, ok := strings.Cut(output, " s  "+step)
	if _, err := fmt.Sscan(before[strings.LastIndex(before, "\n"):], &second); err != nil || !ok {
		l.Fatalf("the output has no time for the step %q", step)
	}
	return second
}

// TestRunWithoutChanges prints the time of such a run on nine hosts.
func TestRunWithoutChanges(t *testing.T) {
	l := newLab(t, "opengauss", 9)
	l.describe("m1 m2 m3 m4 m5 m6 m7 m8 m9", "server: {parameters: {shared_buffers: 64MB, wal_buffers: 16MB, cstore_buffers: 16MB, max_connections: 30}}")
	l.expect(0, "apply cluster.yaml --yes")
	l.timeRunsWithoutChanges()
}

func (l *lab) timeRunsWithoutChanges() {
	var times []string
	for range 5 {
		began := time.Now()
		l.expect(0, "apply cluster.yaml", "nothing to do")
		times = append(times, fmt.Sprintf("%.1f s", time.Since(began).Seconds()))
	}
	l.Log("runs without changes took", strings.Join(times, ", "))
}
