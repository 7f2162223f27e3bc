// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"flag"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
)

var calm = flag.Duration("calm", 0, "how long TestFullLoadCausesNoFailover runs; 0 skips it") // read-only

// TestFullLoadCausesNoFailover runs the clients at full speed with the default settings, and repeats
// a checkpoint, a vacuum, an index build and a backup. No transaction may fail, and the primary's
// server must keep running.
func TestFullLoadCausesNoFailover(t *testing.T) {
	if *calm == 0 {
		t.Skip("checks that full load causes no failover; needs the flag -calm")
	}
	const scale = 100
	l := startBusyCluster(t, scale, "backup: {run: [/bin/sh, -c, 'cd /var/lib/gausskit && rm -rf backup && pg_basebackup -Ft -c fast -D backup']}\n")
	if l == nil {
		return
	}
	l.startProxy()
	primary := l.settled()
	server := l.ServerPID(primary)
	w := l.startWorkload(scale, l.poolRoute(busyClients/2), l.addressRoute("proxy", proxyAddress))
	began, cycles := l.Now(), 0
	for ; l.Now()-began < *calm; cycles++ {
		l.dirtyBuffers(primary, scale, 0, 1)
		l.Exec(l.superuserOn(primary), "CHECKPOINT")
		l.Exec(l.appOn(primary), "VACUUM")
		l.Exec(l.appOn(primary), "CREATE INDEX CONCURRENTLY by_branch ON pgbench_accounts (bid)")
		l.Exec(l.appOn(primary), "DROP INDEX CONCURRENTLY by_branch")
		l.Expect(primary, 0, "", "backup")
		if now := l.awaitFullRedundancy(); now != primary || l.ServerPID(primary) != server {
			t.Fatalf("after %v, the primary is %s with process %d, want %s with process %d", l.Now()-began, now, l.ServerPID(now), primary, server)
		}
	}
	times, lasted := w.times(began), l.Now()-began
	gap := longestGap(times, began, began+lasted)
	for _, r := range w.routes {
		if n := r.errors.Load(); n != 0 {
			t.Errorf("%d transactions through the %s failed, want none", n, r.name)
		}
	}
	w.verify()
	t.Logf("RESULT no failover in %.0f minutes at %.0f transactions per second, with %d cycles of maintenance; longest gap %.2f s",
		lasted.Minutes(), float64(len(times))/lasted.Seconds(), cycles, (gap.To - gap.From).Seconds())
}

// TestManagerCost compares pgbench's throughput on the same three servers with and without their
// managers and store nodes. The rate varies by more than the difference, so it also prints the share
// of the machine's processors that one host's manager and store node use.
func TestManagerCost(t *testing.T) {
	if *rounds == 1 {
		t.Skip("measures the managers' cost in throughput; needs the flag -rounds above 1")
	}
	const scale, seconds = 20, 5
	l := startBusyCluster(t, scale, "")
	if l == nil {
		return
	}
	pgbench := func(h *host) float64 {
		out := l.MustRun(exec.Command("pgbench", "-n", "-c", "16", "-T", strconv.Itoa(seconds), appURL(h.Address())))
		rate, err := strconv.ParseFloat(regexp.MustCompile(`tps = (\S+)`).FindStringSubmatch(out)[1], 64)
		l.Must(err)
		return rate
	}
	pgbench(l.settled()) // writes most full-page images
	var f figures
	for range *rounds {
		primary := l.settled()
		processes := map[string]int{"manager %": primary.Manager.Process.Pid, "store node %": l.storeProcess(primary)}
		before := map[string]time.Duration{}
		for name, pid := range processes {
			before[name] = l.cpuTime(pid)
		}
		managed := pgbench(primary)
		for name, pid := range processes {
			f.add(name, 100*(l.cpuTime(pid)-before[name]).Seconds()/seconds/float64(runtime.NumCPU()))
		}
		l.Stop(syscall.SIGUSR1, l.Hosts...)
		for _, h := range l.Hosts {
			pid := l.storeProcess(h)
			l.Must(syscall.Kill(pid, syscall.SIGKILL))
			l.Until("the store node to exit", func() bool { return !runs(pid) })
		}
		byHand := pgbench(primary)
		f.add("tps with managers", managed)
		f.add("tps without", byHand)
		f.add("ratio %", 100*managed/byHand)
		l.Start(l.Hosts...)
	}
	t.Logf("RESULT | cost of the managers |%s", &f)
}

// storeProcess returns the process ID of a host's embedded store node.
func (l *lab) storeProcess(h *host) int {
	pid, err := embedded.ProcessID(filepath.Join(h.Dir, "data.store"))
	l.Must(err)
	if pid == 0 {
		l.Fatalf("the store node of %s is not running", h)
	}
	return pid
}
