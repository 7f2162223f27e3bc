// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var (
	scales        = flag.String("scales", "", "pgbench's scale factors for TestBusyOutages, separated by commas")      // read-only
	busyRounds    = flag.Int("busy-rounds", 3, "how often TestBusyOutages repeats each event")                         // read-only
	patroniRounds = flag.Int("patroni-rounds", 1, "how often TestBusyOutages repeats each event under Patroni")        // read-only
	faultRounds   = flag.Int("fault-rounds", 9, "the most rounds of an event that needs a repair")                     // read-only
	keepLogs      = flag.String("logs", "", "a directory to which the busy benchmarks copy the logs of their members") // read-only
)

// busyShare is the application's rate, as a share of the highest rate that the machine sustains.
const busyShare = 0.8

// TestBusyOutages prints the table of docs/reference/measurements.md for a large database under load.
// Patroni runs after gausskit, on the same data directories.
func TestBusyOutages(t *testing.T) {
	if *scales == "" {
		t.Skip("measures outages under load; needs the flag -scales, 16 GiB of memory, and 50 MiB of disk per unit of scale")
	}
	for text := range strings.SplitSeq(*scales, ",") {
		t.Run(text, func(t *testing.T) {
			scale, err := strconv.Atoi(text)
			if err != nil {
				t.Fatalf("flag -scales: %v", err)
			}
			if l := startBusyCluster(t, scale, ""); l != nil {
				l.compareBusy(scale)
			}
		})
	}
}

// compareBusy measures both managers, first with a server session for each client, and then through PgBouncer.
func (l *lab) compareBusy(scale int) {
	direct := slices.DeleteFunc(busyEvents(), func(e busyEvent) bool { return !e.selected() })
	pooled := busyEvents()[0]
	pooled.name, pooled.text = "pgbouncer", "planned switchover through PgBouncer"
	var directRate, pooledRate float64
	expectNoErrors := func(r *route) {
		if n := r.errors.Load(); n != 0 {
			l.Errorf("%d transactions through the %s failed, want none", n, r.name)
		}
	}
	if len(direct) > 0 {
		l.startProxy()
		pool := l.poolRoute(busyClients / 2)
		directRate = l.measureBusy("gausskit", *busyRounds, l.startWorkload(scale, pool, l.addressRoute("proxy", proxyAddress)), 0, direct...)
		expectNoErrors(pool)
	}
	if pooled.selected() {
		p := l.startPooler(0)
		through := l.poolerRoute(p)
		pooledRate = l.measureBusy("gausskit", *busyRounds, l.startWorkload(scale, through), 0, pooled)
		expectNoErrors(through)
		p.bouncer.Kill()
		p.proxy.Kill()
	}
	if *patroniRounds == 0 {
		return
	}
	fixture.Programs(l.T, "patroni", "haproxy")
	l.changeToPatroni()
	l.settled()
	// Under this load Patroni misses a short timeout, and HAProxy would close all sessions again and again.
	haproxy := l.balance("timeout check 400ms", "timeout check 5s", "inter 100ms fall 3", "inter 250ms fall 2")
	if pooled.selected() {
		p := &pooler{lab: l, port: "6433", upstream: "5000"}
		p.startBouncer("host=127.0.0.1", "host=10.77.0.254")
		l.measureBusy("patroni", *patroniRounds, l.startWorkload(scale, l.poolerRoute(p)), pooledRate, pooled)
		p.bouncer.Kill()
	}
	if len(direct) > 0 {
		l.measureBusy("patroni", *patroniRounds, l.startWorkload(scale, l.addressRoute("haproxy", haproxy)), directRate, direct...)
	}
}

// startBusyCluster starts the documented cluster on pgbench's database, with additional keys in the
// member files. Like newHosts, it may return nil.
func startBusyCluster(t *testing.T, scale int, keys string) *lab {
	l := newLab(t)
	if l == nil {
		return nil
	}
	l.Timeout = 6 * time.Minute
	for _, h := range l.Hosts {
		h.ShareProcessors(t)
	}
	if *keepLogs != "" {
		l.Cleanup(func() {
			for _, h := range l.Hosts {
				l.WriteFile(fmt.Sprintf("%s/%d-%s.log", *keepLogs, scale, h), l.ReadFile(h.Log), 0o644)
				l.WriteFile(fmt.Sprintf("%s/%d-%s-server.log", *keepLogs, scale, h), l.ReadFile(h.Data+".run/server.log"), 0o644)
			}
		})
	}
	l.loadPgbench(scale)
	l.startMembers("setup:\n", keys+"setup:\n")
	return l
}

// busyEvent is a fault or an operation. The repair function, if any, brings the former primary back.
type busyEvent struct {
	event
	backlog  float64 // the share of the dirty pages that one standby has not replayed
	repair   func(*lab, *host)
	expected func(expectedOutage) float64
}

// expectedOutage is the estimate of "gausskit status".
type expectedOutage struct{ HostLostSeconds, ServerKilledSeconds float64 }

func busyEvents() []busyEvent {
	do := func(name, text string, f func(*lab, *host)) event {
		return event{name: name, text: text, do: func(l *lab, _ *fixture.Writer, p *host) { f(l, p) }}
	}
	const usual = 0.1
	// The exit of 500 sessions would take processor time from the other hosts, so they are killed later.
	powerOff := func(l *lab, p *host) { p.Unplug(l.T); p.Signal(l.T, syscall.SIGSTOP, nil) }
	boot := func(l *lab, p *host) { l.PowerOff(p); l.restorePower(p) }
	hostLost := func(e expectedOutage) float64 { return e.HostLostSeconds }
	return []busyEvent{
		{event: do("switchover", "planned switchover", func(l *lab, p *host) { l.system.switchOver(l, p) }), backlog: usual},
		{
			event:   do("server", "the primary's server is killed", func(l *lab, p *host) { l.SignalServer(syscall.SIGKILL, p) }),
			backlog: usual, expected: func(e expectedOutage) float64 { return e.ServerKilledSeconds },
		},
		{do("host", "the primary's host loses its power", powerOff), usual, boot, hostLost},
		{do("backlog", "the same with ten times the backlog", powerOff), 1, boot, hostLost},
	}
}

// figures holds the values of each round by name, in the order in which the names first appeared.
type figures struct {
	names  []string
	values map[string][]float64
}

func (f *figures) add(name string, value float64) {
	if f.values == nil {
		f.values = map[string][]float64{}
	}
	if f.values[name] == nil {
		f.names = append(f.names, name)
	}
	f.values[name] = append(f.values[name], value)
}

// String returns the median and range of each figure.
func (f *figures) String() (row string) {
	for _, name := range f.names {
		v := slices.Sorted(slices.Values(f.values[name]))
		row += fmt.Sprintf(" %s %.2f (%.2f to %.2f) |", name, v[len(v)/2], v[0], v[len(v)-1])
	}
	return row
}

// measureBusy repeats each event at the given rate, or else at busyShare of the highest rate. It
// returns the rate that it used.
func (l *lab) measureBusy(manager string, rounds int, w *workload, rate float64, events ...busyEvent) float64 {
	if rate == 0 {
		w.rate(10 * time.Second) // warms the caches
		highest := w.rate(10 * time.Second)
		rate = busyShare * highest
		l.Logf("RESULT | scale %d | %d clients at %.0f of at most %.0f transactions per second |", w.scale, busyClients, rate, highest)
	}
	w.pace(rate)
	for _, e := range events {
		if e.backlog == 1 && manager == "patroni" { // its replay would end before Patroni's lease
			continue
		}
		var f figures
		for round := 0; round < rounds && (e.repair == nil || round < *faultRounds); round++ {
			former, since := l.busyRound(w, e, &f)
			// Under load, a rewind takes minutes here, so only the first round waits for that.
			timed := round == 0 && e.backlog < 1
			if w.paused.Store(!timed); e.repair != nil {
				since = l.Now()
				e.repair(l, former)
			}
			if l.awaitStandby(former) && timed {
				f.add("standby after", (l.Now() - since).Seconds())
			}
			l.Note("so far:%s", &f)
		}
		l.Logf("RESULT | %s, scale %d | %s |%s", manager, w.scale, e.text, &f)
	}
	w.verify()
	return rate
}

// busyRound dirties the primary's buffers, the last of them while one standby cannot replay, and then
// causes the event. It returns that primary, and when the outage began.
func (l *lab) busyRound(w *workload, e busyEvent, f *figures) (*host, time.Duration) {
	w.paused.Store(true) // the preparation would take several times as long under load
	primary := l.settled()
	standbys := l.Others(primary)
	l.awaitReplay(standbys...)
	l.Exec(l.superuserOn(primary), "CHECKPOINT")
	l.Note("%s has written a checkpoint", primary)
	l.dirtyBuffers(primary, w.scale, 0, 1-e.backlog)
	l.awaitReplay(standbys...)
	w.paused.Store(false)
	release := l.blockReplay(primary, standbys[0])
	l.dirtyBuffers(primary, w.scale, 1-e.backlog, 1)
	l.awaitReplay(standbys[1])
	testbed.Wait(l.Context(), time.Second) // let the rate settle
	f.add("dirty %", l.dirtyShare(primary))
	before := w.rate(3 * time.Second)
	f.add("tps before", before)
	f.add("backlog MiB", l.backlog(standbys[0]))
	if _, ours := l.system.(gausskit); ours && e.expected != nil {
		f.add("status expects", e.expected(l.expectedOutage(primary)))
	}
	l.Note("%s, with a backlog on %s: %s at %s", primary, standbys[0], e.text, time.Now().Format("15:04:05.000"))
	began := l.Now()
	release()
	e.do(l, nil, primary)

	gap, end := l.awaitRecovery(w, began, before)
	l.Note("writes were blocked from %.2f to %.2f s after the start of the event", (gap.From - began).Seconds(), (gap.To - began).Seconds())
	for _, r := range w.routes {
		blocked := longestGap(r.times(), began, end)
		f.add(r.name, (blocked.To - blocked.From).Seconds())
	}
	f.add("90% after", (end - gap.From).Seconds())
	return primary, gap.From
}

// awaitRecovery waits until the rate is back at 90% after the longest gap since the given time. It
// returns that gap, and when the rate had recovered.
func (l *lab) awaitRecovery(w *workload, since time.Duration, rate float64) (gap testbed.Interval, end time.Duration) {
	testbed.Wait(l.Context(), 2*time.Second) // let in-flight writes finish
	l.Until("90% of the former rate", func() (ok bool) {
		times := w.times(since)
		gap = longestGap(times, since, l.Now())
		end, ok = recoveredAt(times, gap.To, max(1, int(0.9*rate)))
		return ok
	})
	return gap, end
}

// awaitStandby waits until a former primary streams with little lag, and with gausskit until it can
// confirm commits. Patroni keeps its one synchronous standby. It returns false if the host is the
// primary again.
func (l *lab) awaitStandby(h *host) bool {
	const streams = `SELECT count(*) FROM pg_stat_replication
		WHERE host(client_addr) = $1 AND state = 'streaming' AND pg_current_wal_lsn() - flush_lsn < 16 << 20 AND (sync_state <> 'async' OR NOT $2)`
	_, synchronous := l.system.(gausskit)
	var primary *host
	l.Until(h.Name+" to be a standby", func() bool {
		testbed.Wait(l.Context(), 200*time.Millisecond)
		primary = l.primary()
		return primary == h || primary != nil && l.number(l.superuserOn(primary), streams, h.Addr, synchronous) > 0
	})
	return primary != h
}

func (l *lab) expectedOutage(h *host) expectedOutage {
	var status struct{ ExpectedOutage expectedOutage }
	out, _ := l.Gausskit(h, "status", "-o", "json")
	l.Must(json.Unmarshal([]byte(out), &status))
	return status.ExpectedOutage
}
