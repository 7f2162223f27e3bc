// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package pagetest

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/httpapi/page"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	cluster   = "orders"
	token     = "token-of-the-test"
	readToken = "read-only-token-of-the-test"
	limit     = 2 * time.Minute // timeout that only a failing test reaches
)

func TestMain(m *testing.M) {
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// newCluster starts three members, with real servers if they are installed, and waits until all
// standbys follow a primary.
func newCluster(t *testing.T) *testbed.Cluster {
	t.Helper()
	return newClusterWith(t, ha.Settings{})
}

// newClusterWith is like newCluster, but uses the given settings.
func newClusterWith(t *testing.T, settings ha.Settings) *testbed.Cluster {
	t.Helper()
	settings.Durability = ha.Durability{K: 1, Quorum: true}
	bin, err := postgres.FindBinaries(t.Context())
	if err != nil {
		t.Logf("with simulated servers: %v", err)
		bin = postgres.Binaries{}
	}
	dir, err := testbed.MakeDir("gkpage", true)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 2*limit)
	began := time.Now()
	c, err := testbed.Open(ctx, testbed.Config{
		Name: cluster, Dir: dir, Members: []ha.MemberID{"m1", "m2", "m3"}, Binaries: bin,
		Settings: settings,
		Now:      func() time.Duration { return time.Since(began) }, Hooks: testbed.Hooks{Failed: func(err error) { t.Error(err) }},
	})
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		cancel()
	})
	for i := 0; err == nil && i < len(c.Members); i++ {
		err = c.Members[i].Start(ctx)
	}
	if err = errors.Join(err, c.Settle(ctx)); err != nil {
		t.Fatal(err)
	}
	return c
}

// serve serves the status page and the API of a cluster.
func serve(t *testing.T, c *testbed.Cluster) (url string) {
	t.Helper()
	api, err := httpapi.New(httpapi.Config{
		Store: c.Records(), OpenRead: true, Page: page.Handler(), Clients: []httpapi.Client{{Name: "anna", Token: token}, {Name: "viewer", Token: readToken, ReadOnly: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api)
	t.Cleanup(func() { api.Close(); s.Close() })
	return s.URL
}

// browser is a tab of a real browser.
type browser struct {
	*testing.T
	ctx context.Context
}

func open(t *testing.T, url string) *browser {
	t.Helper()
	program, err := exec.LookPath("chromium")
	if err != nil {
		longtest.Missing(t, "browser: %v", err)
	}
	options := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]), chromedp.ExecPath(program), chromedp.WindowSize(1280, 1000), chromedp.WSURLReadTimeout(limit))
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	ctx, stop := context.WithTimeout(t.Context(), limit)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewContext(ctx)
	t.Cleanup(stop)
	b := &browser{t, ctx}
	b.do(chromedp.Navigate(url))
	return b
}

func (b *browser) do(actions ...chromedp.Action[chromedp.Void]) {
	b.Helper()
	if err := chromedp.Do(b.ctx, actions...); err != nil {
		b.picture("failed")
		b.Fatal(err)
	}
}

// value evaluates a JavaScript expression in the page.
func value[T any](b *browser, expression string) T {
	b.Helper()
	v, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		b.picture("failed")
		b.Fatalf("cannot evaluate %s: %v", expression, err)
	}
	return v
}

// await waits until an expression is true. Polling from outside the page would require a content
// security policy that allows eval.
func (b *browser) await(expression string) {
	b.Helper()
	value[bool](b, `new Promise((done) => { const look = () => (`+expression+`) ? done(true) : setTimeout(look, 20); look(); })`)
}

// shows waits until the selected element contains text.
func (b *browser) shows(selector, text string) {
	b.Helper()
	b.await(fmt.Sprintf(`[...document.querySelectorAll(%q)].some((e) => e.innerText.includes(%q))`, selector, text))
}

// press clicks the button with the given text.
func (b *browser) press(text string) {
	b.Helper()
	b.do(chromedp.Click(`//button[normalize-space()="` + text + `" and not(@disabled)]`))
}

func (b *browser) picture(name string) {
	b.Helper()
	png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	if err != nil {
		b.Logf("no picture: %v", err)
		return
	}
	if err := os.WriteFile(filepath.Join(b.ArtifactDir(), name+".png"), png, 0o600); err != nil {
		b.Error(err)
	}
}

// TestSwitchoverByAClick verifies that a switchover started from the page changes the primary in a
// cluster of real servers.
func TestSwitchoverByAClick(t *testing.T) {
	c := newCluster(t)
	b := open(t, serve(t, c))
	old := c.Status.Get().Primary
	b.shows("h1", string(old)+" accepts writes")
	b.shows(".now.ok", "There are no alarms")
	b.shows("h3", "Events") // the recording has begun
	b.picture("calm")

	to := ha.MemberID("m1")
	if old == to {
		to = "m2"
	}
	b.do(chromedp.Click(`//summary[.="Actions for ` + string(to) + `"]`))
	b.do(chromedp.Click(chromedp.CSS(`article[aria-label="member ` + string(to) + `"] button`)))
	b.shows("dialog", "Switch over to "+string(to))
	b.await(`document.querySelectorAll("dialog li").length > 1`) // the steps of the plan
	b.picture("plan")
	b.press("Switch over")
	b.shows("dialog", "Enter the token") // no user is logged in
	b.do(chromedp.SendKeys(chromedp.CSS("#token"), token+"\r"))
	b.await(`document.querySelectorAll("dialog li").length > 1`)
	b.press("Switch over")
	b.shows("dialog", "Done: "+string(to)+" is the primary.")
	b.press("Close")
	b.shows("h1", string(to)+" accepts writes")
	b.shows(".history td", "switchover")
	b.shows(".events", string(to)+" has become primary")
	b.picture("switched")
	if s, err := c.Admin.Status(t.Context()); err != nil || s.Primary != to || s.Reign.Actor != "anna" {
		t.Errorf("the store says %s by %q, %v", s.Primary, s.Reign.Actor, err)
	}
}

// TestProblemsAreShown checks the display of a missing member, and of a pause whose reason looks
// like HTML.
func TestProblemsAreShown(t *testing.T) {
	c := newCluster(t)
	b := open(t, serve(t, c))
	b.shows("h1", "accepts writes")
	gone := ha.MemberID("m3")
	if c.Status.Get().Primary == gone {
		gone = "m2"
	}
	if err := c.Member(gone).Crash(); err != nil {
		t.Fatal(err)
	}
	b.shows(".alarms", string(gone)+": its manager is not running")
	b.shows(".alarms", "Power on the host of "+string(gone)) // the remedy
	if err := c.Admin.Pause(t.Context(), `<img src=x onerror="document.title='taken'">`); err != nil {
		t.Fatal(err)
	}
	b.shows(".now", `<img src=x`)
	if value[int](b, `document.images.length`) != 0 {
		t.Error("a reason has become a part of the page")
	}
	b.picture("trouble")

	b.do(chromedp.EmulateViewport(360, 740))
	if wide := value[int](b, `document.scrollingElement.scrollWidth`); wide > 360 {
		t.Errorf("on a phone the page is %d pixels wide", wide)
	}
	b.picture("phone")
	nameless := value[[]string](b, `[...document.querySelectorAll("button, input, a")].filter((e) => !(e.textContent || e.labels?.length || e.ariaLabel)).map((e) => e.outerHTML)`)
	if len(nameless) > 0 {
		t.Errorf("a screen reader has no name for %s", strings.Join(nameless, "\n"))
	}
}

// TestTwoSites verifies the page of a member that monitors two sites. The page must show both
// sites, the recovery targets, and how much data a failover would lose. It also covers a phone
// screen and dark mode.
func TestTwoSites(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	servers := hatest.NewServers()
	found := func(cluster string, source *ha.Source, members ...ha.MemberID) (*hasite.Site, *ha.Node) {
		store := memory.New()
		var first *ha.Node
		for _, name := range members {
			s := servers.Server(name)
			n, err := ha.Start(ctx, ha.Config{Cluster: cluster, Name: name, Address: s.Address(), Engine: s, Store: store, Source: source})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				ended, cancel := context.WithCancel(context.Background())
				cancel() // stop immediately, without a switchover
				_ = n.Close(ended)
			})
			if first == nil {
				first = n
			}
		}
		return hasite.New(store, cluster, "test"), first
	}
	north, node := found("north", nil, "n1", "n2")
	if _, err := node.Admin().AwaitPrimary(ctx); err != nil {
		t.Fatal(err)
	}
	south, follower := found("south", &ha.Source{Cluster: "north", Addresses: []string{servers.Server("n1").Address(), servers.Server("n2").Address()}}, "s1", "s2")
	for st := range follower.Admin().Watch(ctx) {
		if st.Source != nil && st.Source.Streams {
			break
		}
	}
	task, err := sdr.Start(north, south)
	if err == nil {
		err = task.Runner().Run(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
	var gone atomic.Bool
	m := &sdr.Monitor{A: north, B: south, Targets: sdr.Targets{RPO: time.Minute, RPOBytes: 64 << 20, RTO: 5 * time.Minute}}
	api, err := httpapi.New(httpapi.Config{Node: node, OpenRead: true, Page: page.Handler(), Sites: func() (sdr.Status, bool) {
		if gone.Load() {
			return sdr.Query(ctx, north, sdr.Lost("south")), true
		}
		return m.Look(ctx), true
	}})
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api)
	t.Cleanup(func() { api.Close(); s.Close() })
	b := open(t, s.URL)
	b.shows("h2", "Two sites")
	b.shows(`[aria-label="site north"]`, "accepts writes")
	b.shows(`[aria-label="site south"]`, "2 of 2")
	b.shows(".measure", "A failover to south would lose 0 B of WAL, none of it older than")
	b.shows(".measure", "The target is 60 s, 64 MiB.")
	b.picture("sites")
	b.do(chromedp.EmulateViewport(360, 740))
	if wide := value[int](b, `document.scrollingElement.scrollWidth`); wide > 360 {
		t.Errorf("on a phone the page is %d pixels wide", wide)
	}
	b.do(chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		dark := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}}}
		_, err := cdp.Call(ctx, tab, emulation.SetEmulatedMedia, dark)
		return err
	}))
	b.picture("sites-dark-phone")

	gone.Store(true)
	b.shows(".alarms", "south is unreachable")
	b.shows(".alarms", "If the site is lost") // the remedy
	b.picture("sites-trouble")
}

// TestOtherSite checks what the page shows about disaster recovery on each site, and on a cluster
// without disaster recovery.
func TestOtherSite(t *testing.T) {
	api, err := httpapi.New(httpapi.Config{Store: memory.New(), OpenRead: true, Page: page.Handler()})
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api)
	defer func() { api.Close(); s.Close() }()
	b := open(t, s.URL)
	for status, want := range map[string]string{
		`{}`: "",
		`{partner: {cluster: "south", status: {}}}`:                                                    "the cluster at the other site is south",
		`{partner: {cluster: "south", status: {lost: 1}}}`:                                             "the cluster at the other site is south, which is unreachable",
		`{source: {cluster: "north", main: "s1", lag: "12 MiB", lagTime: "3s", status: {lsn: "0/1"}}}`: "s1 is 12 MiB (3s) behind north",
		`{source: {cluster: "north", main: "s1", lag: "0 B", status: {lsn: "0/1", lost: 1}}}`:          "s1 has an unknown lag behind north, which is unreachable",
		`{source: {cluster: "north", lag: "0 B"}}`:                                                     "",
	} {
		if got := value[string](b, "otherSite("+status+")"); got != want {
			t.Errorf("%s: %q, want %q", status, got, want)
		}
	}
}
