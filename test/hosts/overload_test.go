// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

var busyLoops = flag.Int("busy-loops", 0, "number of processes that compete with TestMaintenanceBesideBusyLoops for the processors; 0 skips it") // read-only

// TestMaintenanceBesideBusyLoops restarts the servers, changes parameters and takes a backup on an overloaded machine, with
// the profile Balanced. None of that may replace the primary.
func TestMaintenanceBesideBusyLoops(t *testing.T) {
	if *busyLoops == 0 {
		t.Skip("overloads the machine; needs the flag -busy-loops")
	}
	fixture.OnOpenGauss(t, newNewcomer, func(n *newcomer) {
		n.startEmptyWithRepository(" --timing balanced", "")
		primary := n.awaitFullRedundancy()
		n.sees(primary, "gausskit show-config | grep suspectAfter", "3s")
		n.awaitEndOfBackups(1)
		n.query("ALTER USER app PASSWORD '" + appPassword + "'")
		server, err := gausspgx.ParseConfig(n.withTLS(fixture.AppURL(appPassword, 5, n.Hosts...)))
		n.Must(err)
		w := n.StartWriter("the application", n.Table(server, table), 100*time.Millisecond, time.Minute)

		stop := n.BusyLoops(*busyLoops)
		defer stop()
		for _, task := range []string{
			"gausskit restart " + n.Others(primary)[0].Name,
			"gausskit restart --primary " + primary.Name,
			"gausskit edit-config --yes -p work_mem=8MB",
			"gausskit edit-config --yes -p max_connections=150 --restart",
			"gausskit backup",
		} {
			w.Gaps.Mark()
			n.enter(primary, task)
			n.replicating(n.Hosts...)
			w.Verify(task)
			gap, _ := w.Blocked()
			n.Logf("RESULT | %s | %.1f |", task, gap.Seconds())
			if terms := slices.Compact(n.primaries()); !slices.Equal(terms, []string{primary.Name}) {
				n.Fatalf("after %q the primaries have been %q, want only %s:\n%s", task, terms, primary, n.enter(primary, "gausskit history"))
			}
		}
		n.awaitBackups(2)
	})
}
