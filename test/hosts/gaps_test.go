// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// table is the table that the application writes to.
const table = "rows"

// event is a fault or an operation that is applied to the hosts.
type event struct {
	name string
	text string
	do   func(l *lab, app *fixture.Writer, primary *host)
	none bool // with gausskit, the application must see no interruption
}

// selected reports whether -faults includes the event.
func (e event) selected() bool {
	return *only == "" || slices.Contains(strings.Split(*only, ","), e.name)
}

func events() []event {
	return []event{
		{"managers", "the managers are replaced, one after the other", replaceAll, true},
		{"etcd", "etcd is away on all hosts", etcdAway, true},
		{"switchover", "planned switchover", func(l *lab, _ *fixture.Writer, p *host) { l.system.switchOver(l, p) }, false},
		{"reboot", "all hosts are stopped in order and started again, one after the other", rebootAll, false},
		{"server", "the primary's server is killed", func(l *lab, _ *fixture.Writer, p *host) { l.SignalServer(syscall.SIGKILL, p) }, false},
		{"member", "the primary's server and manager are killed", killMember, false},
		{"host", "the primary's host loses its power", losePower, false},
		{"cable", "the primary's host is cut off", cutOff, false},
	}
}

func replaceAll(l *lab, _ *fixture.Writer, _ *host) {
	for _, h := range l.Hosts {
		l.system.replace(l, h)
		l.awaitFullRedundancy()
	}
}

func rebootAll(l *lab, _ *fixture.Writer, _ *host) {
	for _, h := range l.Hosts {
		l.Stop(syscall.SIGTERM, h)
		l.Start(h)
		l.awaitFullRedundancy()
	}
}

// etcdAway suspends the etcd processes, so that connections hang as they do when etcd's disk is
// full or its machine is overloaded.
func etcdAway(l *lab, _ *fixture.Writer, _ *host) {
	signal := func(how syscall.Signal) {
		for _, etcd := range l.etcds {
			l.Must(etcd.Process.Signal(how))
		}
	}
	signal(syscall.SIGSTOP)
	testbed.Wait(l.Context(), *away)
	signal(syscall.SIGCONT)
}

// killMember kills the primary's manager and server on a host that keeps running.
func killMember(l *lab, app *fixture.Writer, p *host) {
	l.Kill(p)
	l.SignalServer(syscall.SIGKILL, p)
	l.awaitWrites(app)
	l.Start(p)
}

// losePower cuts a host's power, and boots the host again after another host has taken over.
func losePower(l *lab, app *fixture.Writer, p *host) {
	l.PowerOff(p)
	l.awaitWrites(app)
	l.restorePower(p)
}

func (l *lab) restorePower(h *host) {
	if h.Plug(l.T); l.etcds[h] != nil {
		l.startEtcdOn(h, l.Hosts)
	}
	l.Start(h)
}

func cutOff(l *lab, app *fixture.Writer, p *host) {
	p.Unplug(l.T)
	l.awaitWrites(app)
	p.Plug(l.T)
}

// awaitWrites waits until the application can write again.
func (l *lab) awaitWrites(app *fixture.Writer) {
	l.Helper()
	testbed.Wait(l.Context(), time.Second) // let in-flight writes finish
	app.AwaitCommit()
	testbed.Wait(l.Context(), time.Second)
}

// TestFaultsBehindHAProxyLoseNoRow applies various faults to the hosts while an application writes
// through HAProxy. No acknowledged row may be lost, and the cluster must recover without intervention.
// With -v it prints how long writes were blocked.
func TestFaultsBehindHAProxyLoseNoRow(t *testing.T) {
	var with system = gausskit{}
	if *which == "patroni" {
		with = patroni{}
	}
	l := startWithEtcd(t, with)
	if l == nil {
		return
	}
	cfg, err := pgx.ParseConfig(l.connString(l.balance()))
	l.Must(err)
	l.awaitFullRedundancy()
	app := l.StartWriter("the application", l.Table(cfg, table), pace(5*time.Millisecond), 2*time.Second)

	gaps := map[string][]time.Duration{}
	for range *rounds {
		for _, e := range events() {
			if !e.selected() {
				continue
			}
			p := l.settled()
			app.AwaitCommit()
			app.Gaps.Mark()
			e.do(l, app, p)
			now := l.settled()
			app.AwaitCommit()
			gap, _ := app.Blocked()
			gaps[e.name] = append(gaps[e.name], gap)
			t.Logf("%6.2f s, %s -> %s: %s", gap.Seconds(), p.Name, now.Name, e.text)
			if e.none && p != now && *which == "gausskit" {
				t.Errorf("%s: %s was primary, and %s is", e.text, p.Name, now.Name)
			}
			app.CheckRows(e.text)
		}
	}
	var out strings.Builder
	fmt.Fprintf(&out, "writes through HAProxy with %s stood still, in seconds:\n\n| what happens | median | longest | times |\n|---|---|---|---|\n", *which)
	for _, e := range events() {
		if all := slices.Sorted(slices.Values(gaps[e.name])); len(all) > 0 {
			fmt.Fprintf(&out, "| %s | %.1f | %.1f | %d |\n", e.text, all[len(all)/2].Seconds(), all[len(all)-1].Seconds(), len(all))
		}
	}
	t.Log(out.String())
}

// settled waits until the cluster is healthy and stays healthy.
func (l *lab) settled() *host {
	l.Helper()
	testbed.Wait(l.Context(), time.Second) // the health check results may be stale
	l.awaitFullRedundancy()
	testbed.Wait(l.Context(), l.system.calm())
	return l.awaitFullRedundancy()
}

// rows returns the sorted rows of the application's table on a server.
func (l *lab) rows(server *pgx.ConnConfig) []int64 {
	l.Helper()
	return l.Rows(testbed.NewLoyalClient(server, table, nil, l.Now))
}
