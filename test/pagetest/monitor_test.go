// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package pagetest

import (
	"fmt"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/monitorapi"
	pgdriver "github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

func serveMonitor(t *testing.T, driver topology.Driver, settings monitor.Settings) (*monitor.Monitor, string) {
	t.Helper()
	t.Cleanup(func() { _ = driver.Close() }) // only closes connections
	m := monitortest.Start(t, monitor.Config{Drivers: []topology.Driver{driver}, Settings: settings})
	api, err := monitorapi.New(monitorapi.Config{Monitor: m, OpenRead: true, Clients: []httpapi.Client{{Name: "dba", Token: token}}})
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api)
	t.Cleanup(s.Close)
	return m, s.URL
}

func card(address string) string { return fmt.Sprintf(`[data-address="%s"]`, address) }

// drag presses the mouse on one member's name and releases it on another's.
func (b *browser) drag(from, to string) {
	b.Helper()
	centre := func(address string) []float64 {
		return value[[]float64](b, fmt.Sprintf(`((r) => [r.x + 20, r.y + 8])(document.querySelector(%q).getBoundingClientRect())`, card(address)+" h3"))
	}
	start, end := centre(from), centre(to)
	b.do(chromedp.MouseEvent(input.DispatchMouseEventTypeMousePressed, start[0], start[1], chromedp.ButtonLeft),
		chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, start[0]+20, start[1], chromedp.ButtonLeft),
		chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, end[0], end[1], chromedp.ButtonLeft))
	b.picture("monitor-drag")
	b.do(chromedp.MouseEvent(input.DispatchMouseEventTypeMouseReleased, end[0], end[1], chromedp.ButtonLeft))
}

// showsBelow waits until the topology tree shows the replica directly below the given parent.
func (b *browser) showsBelow(parent, replica string) {
	b.Helper()
	b.await(fmt.Sprintf(`document.querySelector(%q)`, card(parent)+" + ul > li:not(.broken) > "+card(replica)))
}

// fitsPhone checks that the page fits the width of a phone screen and that every control has a
// name.
func (b *browser) fitsPhone(name string) {
	b.Helper()
	b.do(chromedp.EmulateViewport(390, 800))
	if wide := value[int](b, `document.scrollingElement.scrollWidth`); wide > 390 {
		b.Errorf("%s is %d pixels wide", name, wide)
	}
	if n := value[int](b, `[...document.querySelectorAll("button, input, select, a")].filter((e) => !(e.textContent || e.labels?.length || e.ariaLabel)).length`); n > 0 {
		b.Errorf("%s has %d controls without a name", name, n)
	}
	b.picture(name)
	b.do(chromedp.EmulateViewport(1280, 1000))
}

// The switchover waits for a standby whose replay is paused after the plan was checked.
func TestMonitorShowsTheRunningStep(t *testing.T) {
	c := pgtest.New(t)
	p, a := c.Primary, c.Standby("a", c.Primary)
	p.SQL("CREATE TABLE t (n int)")
	gate := p.DataDir + ".gate"
	wait := recovery.Hook{Run: []string{"/bin/sh", "-c", `until [ -e "$0" ]; do sleep 0.1; done`, gate}, Timeout: time.Hour}
	m, url := serveMonitor(t, pgdriver.New(pgdriver.Config{Credentials: c.Credentials(), Hosts: c.Hosts()}), monitor.Settings{
		Clusters: []monitor.ClusterSettings{{Name: cluster, Seeds: []string{p.Address, a.Address}}},
		Hooks:    recovery.Hooks{BeforeSwitchover: []recovery.Hook{wait}}, Recovery: monitor.Recovery{StepTimeout: time.Hour},
	})
	b := open(t, url+"#cluster/"+cluster)
	b.showsBelow(p.Address, a.Address)
	if _, err := m.As("dba").Start(t.Context(), cluster, recovery.Request{Operation: recovery.Switchover}, ""); err != nil {
		t.Fatal(err)
	}
	b.shows(".running li", "Run the beforeSwitchover hooks: running for")
	a.SQL("SELECT pg_wal_replay_pause()")
	p.SQL("INSERT INTO t SELECT generate_series(1, 10000)")
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	b.shows(".running li", "Wait until "+a.Address+" has caught up with "+p.Address+": running for")
	b.shows(card(a.Address), "not applied")
	b.picture("monitor-running")
	b.fitsPhone("monitor-running-phone")
}

func TestMonitorMovesReplicas(t *testing.T) {
	c := pgtest.New(t)
	p, a, z := c.Primary.Address, c.Standby("a", c.Primary).Address, c.Standby("z", c.Primary).Address
	y := c.Standby("y", c.Server(a)).Address
	c.Primary.Set("synchronous_standby_names", "a")
	m, url := serveMonitor(t, pgdriver.New(pgdriver.Config{Credentials: c.Credentials(), Hosts: c.Hosts()}),
		monitor.Settings{Clusters: []monitor.ClusterSettings{{Name: cluster, Seeds: []string{p, a, z, y}}}})
	b := open(t, url+"#cluster/"+cluster)
	b.showsBelow(a, y)
	b.showsBelow(p, z)
	b.shows(card(a), "synchronous")
	b.picture("monitor-cluster")

	b.drag(z, a)
	b.shows("dialog li", "Make "+z+" follow "+a)
	b.picture("monitor-plan")
	b.do(chromedp.Click(chromedp.CSS("dialog .main")))
	b.shows("dialog", "Enter the token")
	if now, _ := m.Cluster(cluster); now.Running != nil || now.Snapshot.Member(z).Parent != p {
		t.Fatal("the replica moved without a token")
	}
	b.do(chromedp.SendKeys(chromedp.CSS("#token"), token+"\r"))
	confirm := func(step string) {
		b.shows("dialog li", step)
		b.do(chromedp.Click(chromedp.CSS("dialog .row button:last-child:enabled")))
		b.shows("dialog .ok", "Done")
		b.press("Close")
	}
	confirm("Make " + z + " follow " + a)
	b.showsBelow(a, z)

	b.do(chromedp.Focus(chromedp.CSS(card(z)+" .grip")), chromedp.KeyEvent(kb.Enter), chromedp.KeyEvent(kb.ArrowDown))
	b.await(fmt.Sprintf(`document.activeElement.ariaLabel === "Move %s under %s"`, z, y))
	b.do(chromedp.KeyEvent(kb.ArrowUp), chromedp.KeyEvent(kb.Enter))
	confirm("Make " + z + " follow " + p)
	b.showsBelow(p, z)
	b.shows(".operations td", "Move "+z+" under "+p)
	b.shows(".audit td", "dba")
	c.Server(z).Await("SELECT sender_port::text FROM pg_stat_wal_receiver", fmt.Sprint(c.Primary.Port))

	c.Server(y).Kill()
	b.shows(card(y), "Dead replica")
	b.picture("monitor-trouble")
	b.fitsPhone("monitor-cluster-phone")
}

func TestMonitorListsThousandClusters(t *testing.T) {
	const markup = `<img src=x onerror="document.title='taken'">`
	servers, settings := &monitortest.Canned{}, monitor.Settings{Poll: monitor.Poll{Interval: 10 * time.Second}}
	kinds := servers.Kinds()
	for i := range 1000 {
		settings.Clusters = append(settings.Clusters, servers.Add(fmt.Sprint("shard", i), kinds[i%len(kinds)]))
	}
	settings.Clusters[900].Alias = markup
	servers.Edit("shard900-1:5432", func(m *topology.Member) { m.Sync.FellBack = true })
	servers.Edit("shard900-2:5432", func(m *topology.Member) {
		m.Version, m.Name, m.State, m.Upstream.Applying, m.Upstream.ApplyError = markup, markup, markup, false, markup
	})
	servers.Edit("shard77-3:5432", func(m *topology.Member) { m.Upstream.Lag = time.Hour })
	m, url := serveMonitor(t, servers, settings)
	monitortest.Await(t, m, "a poll of all clusters", func() bool { return m.Status().Polls >= 1000 })
	b := open(t, url)
	b.shows("h1", "1 of 1,000 clusters has critical problems")
	b.shows("tbody tr:nth-child(1)", markup)
	b.shows("tbody tr:nth-child(2)", "shard77")
	b.picture("monitor-list")
	b.fitsPhone("monitor-list-phone")

	rows := func(n int) { b.await(fmt.Sprintf(`document.querySelectorAll("tbody tr").length === %d`, n)) }
	b.press("Show more")
	rows(200)
	b.do(chromedp.SendKeys(chromedp.CSS("#search"), "SHARD90"))
	rows(11)
	b.do(chromedp.SendKeys(chromedp.CSS("#kind"), "P"))
	rows(3)
	b.do(chromedp.Click(chromedp.CSS("tbody a")))
	b.shows(".alarms", markup)
	if value[int](b, `document.images.length`) != 0 {
		t.Error("text from a server has become an element")
	}

	value[bool](b, `!token.set("`+token+`")`)
	b.do(chromedp.Click(chromedp.CSS("section > .do [data-do=downtime]")))
	b.do(chromedp.SendKeys(chromedp.CSS("[name=reason]"), "new disks\r"))
	b.shows(".now", "In downtime: new disks, by dba")
	b.do(chromedp.Click(`//a[.="Audit"]`))
	b.shows("h1", "Audit log")
	b.shows("td", "new disks")
	b.fitsPhone("monitor-audit-phone")
}
