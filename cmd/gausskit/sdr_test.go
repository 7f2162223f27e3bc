// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// twoSites holds two clusters of simulated servers, each with its own store. The second is created
// as a copy of the first.
type twoSites struct {
	*lab
	stores map[string]*memory.Store // by the address of etcd
	away   string                   // the address of an unreachable store
	north  []*ha.Node
}

const (
	northStore = "127.0.0.1:2379"
	southStore = "127.0.0.2:2379"
)

func newSites(t *testing.T) *twoSites {
	l := &twoSites{lab: newLab(t), stores: map[string]*memory.Store{northStore: memory.New(), southStore: memory.New()}}
	l.env["GAUSSKIT_CLUSTER"] = "north"
	l.north = l.found("north", northStore, nil)
	if _, err := ha.NewAdmin(l.stores[northStore], "north", "test").AwaitPrimary(t.Context()); err != nil {
		t.Fatal(err)
	}
	src := &ha.Source{Cluster: "north"}
	for i := range 3 {
		src.Addresses = append(src.Addresses, l.servers.Server(name("north", i)).Address())
	}
	l.found("south", southStore, src)
	return l
}

func name(cluster string, i int) ha.MemberID { return ha.MemberID(fmt.Sprintf("%s-%d", cluster, i+1)) }

func (l *twoSites) found(cluster, address string, source *ha.Source) (nodes []*ha.Node) {
	for i := range 3 {
		s := l.servers.Server(name(cluster, i))
		n, err := ha.Start(l.t.Context(), ha.Config{
			Cluster: cluster, Name: name(cluster, i), Address: s.Address(), Engine: s, Store: l.stores[address], Source: source,
			Settings: ha.Settings{TTL: time.Second, Durability: ha.Durability{K: 1}},
		})
		if err != nil {
			l.t.Fatal(err)
		}
		nodes = append(nodes, n)
		l.t.Cleanup(func() {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			_ = n.Close(ctx)
		})
	}
	return nodes
}

// sdr runs "gausskit sdr" against one cluster. The typed argument is the command's standard input.
func (l *twoSites) sdr(typed, args string) answer {
	l.t.Helper()
	var out, errOut strings.Builder
	p := l.program(screen{in: typed != ""}, typed, &out, &errOut)
	p.open = func(_ context.Context, cfg etcd.Config) (store, error) {
		if cfg.Endpoints[0] == l.away {
			return nil, fmt.Errorf("etcd: open %s: %w", l.away, &dcs.UnavailableError{Op: "open"})
		}
		return openStore{l.stores[cfg.Endpoints[0]]}, nil
	}
	code := p.run(l.t.Context(), append([]string{"sdr"}, strings.Fields(args)...))
	return answer{exitCode(code), out.String(), errOut.String()}
}

const toSouth = " --partner south --partner-etcd " + southStore

// until repeats a command until its output contains a text.
func (l *twoSites) until(text, args string) answer {
	l.t.Helper()
	var a answer
	if !testkit.Poll(time.Minute, func() bool { a = l.sdr("", args); return strings.Contains(a.out, text) }) {
		l.t.Fatalf("%s never says %q: %v", args, text, a)
	}
	return a
}

// TestSDRCommandsRunTheLifecycleOfAPair runs through the lifecycle of a disaster recovery pair, as an operator who knows gs_sdr
// would.
func TestSDRCommandsRunTheLifecycleOfAPair(t *testing.T) {
	l := newSites(t)
	a := l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
	if !strings.Contains(a.out, "A failover would lose: ") || a.code != exitDone {
		t.Errorf("query: %v; want success, and what a failover would lose", a)
	}
	a = l.sdr("", "-t query"+toSouth)
	if got, err := gssdr.ParseAnswer(a.out); err != nil || got.Status != gssdr.StatusArchive || !strings.HasPrefix(a.out, strings.Repeat("-", 80)+"\nStreaming disaster recovery query ") {
		t.Errorf("as gs_sdr: %v, %v", err, a)
	}
	var parsed struct {
		Primary string `json:"primary"`
		Stat    string `json:"hadr_cluster_stat"`
	}
	a = l.sdr("", "query -o json"+toSouth)
	if err := json.Unmarshal([]byte(a.out), &parsed); err != nil || parsed.Primary != "north" || parsed.Stat != "archive" {
		t.Errorf("as JSON: %+v, %v; want parsed.Primary = \"north\", parsed.Stat = \"archive\" and no error", parsed, err)
	}

	a = l.sdr("", "token")
	if token, err := sdr.ParseToken(a.out); err != nil || token.Name() != "north" || !token.State.Writable || token.By != "anna" {
		t.Errorf("token: %v, %v; want a token of the writable site north, by anna", err, a)
	}

	before := l.sdr("", "query"+toSouth).out
	if a := l.sdr("", "switchover -m disaster_standby -n"+toSouth); a.code != exitDone || !strings.Contains(a.out, "plan: switchover from north to south") || !strings.Contains(a.out, "would do") {
		t.Errorf("dry run: %v", a)
	}
	if a := l.sdr("no\n", "switchover -m disaster_standby"+toSouth); a.code != exitRefused || !strings.Contains(a.errOut, "plan: switchover from north to south") || !strings.Contains(a.errOut, "not confirmed, so nothing was changed") {
		t.Errorf("not confirmed: %v", a)
	}
	if after := l.sdr("", "query"+toSouth).out; strings.Contains(after, "In progress") != strings.Contains(before, "In progress") {
		t.Errorf("something was begun:\n%s", after)
	}
	if a := l.sdr("yes\n", "-t switchover -m disaster_standby"+toSouth); a.code != exitDone || !strings.HasSuffix(a.out, "Successfully do streaming disaster recovery switchover.\n") {
		t.Fatalf("switchover: %v; want success, and the closing line of gs_sdr", a)
	}
	l.until("'hadr_cluster_stat': 'recovery', ", "query"+toSouth)
	if a := l.sdr("", "switchover -m primary --yes"+toSouth); a.code != exitDone {
		t.Fatalf("back: %v; want success", a)
	}
	l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
	if a := l.sdr("", "switchover -m primary --yes"+toSouth); a.code != exitDone || !strings.Contains(a.out, "Nothing was done") || strings.Contains(a.out, "Successfully") {
		t.Errorf("switchover to the primary site: %v", a)
	}

	if a := l.sdr("yes\n", "stop"+toSouth); a.code != exitDone {
		t.Fatalf("stop: %v; want success", a)
	}
	l.until("'hadr_cluster_stat': 'normal', ", "query"+toSouth)
	if a := l.sdr("yes\nyes\n", "start -m primary"+toSouth); a.code != exitDone || !strings.Contains(a.errOut, "All data of south will be replaced with a copy of north") {
		t.Fatalf("start: %v; want success, and a warning that the data of south is replaced", a)
	}
	l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
}

// TestSDRWithoutTheOtherSite verifies that the risk is shown before anything changes, and that the
// lost site rejoins with the same command that first paired the sites.
func TestSDRWithoutTheOtherSite(t *testing.T) {
	l := newSites(t)
	l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
	l.env["GAUSSKIT_ETCD"], l.env["GAUSSKIT_CLUSTER"] = southStore, "south"
	if a := l.sdr("n\n", "failover --lost"); a.code != exitRefused || !strings.Contains(a.errOut, "if north still accepts writes, the two databases will diverge. Continue?") {
		t.Errorf("the risk: %v", a)
	}
	for i := range 3 {
		l.servers.Server(name("north", i)).Kill()
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, n := range l.north {
		_ = n.Close(ended)
	}
	if a := l.sdr("y\n", "failover --lost"); a.code != exitDone {
		t.Fatalf("failover: %v; want success", a)
	}
}

// TestSDRWithAnUnreachableStore verifies that the reachable site is shown, and that no task assumes
// that the other one is stopped.
func TestSDRWithAnUnreachableStore(t *testing.T) {
	l := newSites(t)
	l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
	l.away = southStore
	if a := l.sdr("", "query"+toSouth); a.code != exitDone || !strings.Contains(a.out, "north  ") || !strings.Contains(a.out, "! south is unreachable: ") || !strings.Contains(a.out, "etcd: open "+southStore) {
		t.Errorf("query without the other store: %v", a)
	}
	if a := l.sdr("", "switchover -m disaster_standby --yes"+toSouth); a.code != exitRefused || !strings.Contains(a.errOut, "the site is unreachable") {
		t.Errorf("switchover: %v; want a refusal because the site is unreachable", a)
	}
	for _, task := range []string{"start -m primary -n", "switchover -m disaster_standby -n", "stop -n", "start -m primary --yes", "stop --yes"} {
		for _, partner := range []string{toSouth, " --partner soutth"} {
			if a := l.sdr("", task+partner); a.code != exitRefused || !strings.Contains(a.errOut, "unreachable") {
				t.Errorf("%s%s = %v, want a refusal", task, partner, a)
			}
		}
	}
	if a := l.sdr("", "query"+toSouth); strings.Contains(a.out, "In progress") {
		t.Errorf("a refused task is in progress: %v", a)
	}
	l.away = northStore
	if a := l.sdr("", "query"+toSouth); a.code != exitDone || !strings.Contains(a.out, "south  ") || !strings.Contains(a.out, "! north is unreachable: ") {
		t.Errorf("query without the own store: %v", a)
	}
	if a := l.sdr("", "query"); a.code != exitStore {
		t.Errorf("query with no way to find the other site = %v, want exitStore", a)
	}
	l.env["GAUSSKIT_ETCD"], l.env["GAUSSKIT_CLUSTER"] = southStore, "south"
	if a := l.sdr("", "failover --yes --partner north --partner-etcd "+northStore); a.code != exitRefused || !strings.Contains(a.errOut, "if the site is lost, request a failover without it") {
		t.Errorf("failover: %v; want a refusal that advises a failover without the lost site", a)
	}
}

// heard holds a program's output so far.
type heard struct {
	mu   sync.Mutex
	text strings.Builder
}

func (h *heard) Write(b []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.text.Write(b)
}

func (h *heard) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.text.String()
}

// TestSDRWithAProgramForEachSite runs a separate "gausskit sdr" command at each site. Neither
// command can reach the other site's store, so operators pass tokens between them.
func TestSDRWithAProgramForEachSite(t *testing.T) {
	l := newSites(t)
	l.until("'hadr_cluster_stat': 'archive', ", "query"+toSouth)
	at := func(cluster, address string, in io.Reader, out io.Writer, args ...string) exitCode {
		p := l.program(screen{in: true}, "", out, out)
		p.in = in
		p.open = func(_ context.Context, cfg etcd.Config) (store, error) {
			return openStore{l.stores[cfg.Endpoints[0]]}, nil
		}
		return exitCode(p.run(t.Context(), append([]string{"sdr", "--cluster", cluster, "--etcd", address}, args...)))
	}
	var token heard
	if code := at("south", southStore, strings.NewReader(""), &token, "token"); code != exitDone {
		t.Fatalf("sdr token exited with %d, want success: %s", code, token.String())
	}
	answers, typed := io.Pipe()
	var north, south heard
	done := make(chan exitCode, 1)
	go func() {
		done <- at("north", northStore, answers, &north, "switchover", "-m", "disaster_standby", "--token", strings.TrimSpace(token.String()))
	}()
	given := regexp.MustCompile(`this token: (north .* #[0-9a-f]{8})`)
	var yielded []string
	for begin := time.Now(); yielded == nil && time.Since(begin) < time.Minute; runtime.Gosched() {
		yielded = given.FindStringSubmatch(north.String())
	}
	if yielded == nil {
		t.Fatalf("north gives no token:\n%s", north.String())
	}
	if code := at("south", southStore, strings.NewReader("yes\nyes\nyes\n"), &south, "switchover", "-m", "primary", "--token", yielded[1]); code != exitDone {
		t.Fatalf("south: code %d\n%s\nnorth:\n%s", code, south.String(), north.String())
	}
	if _, err := io.WriteString(typed, "yes\nyes\nyes\n"); err != nil {
		t.Fatal(err)
	}
	if code := <-done; code != exitDone {
		t.Fatalf("north: code %d\n%s", code, north.String())
	}
	l.until("'hadr_cluster_stat': 'recovery', ", "query"+toSouth)
}

func TestSDRCommandsRejectMistakes(t *testing.T) {
	l := newSites(t)
	for args, want := range map[string]string{
		"start" + toSouth:                 "start needs this cluster's new role: use -m primary or -m disaster_standby",
		"start -m standby" + toSouth:      `-m "standby": want primary or disaster_standby`,
		"-t begin" + toSouth:              `-t "begin": want start, stop, switchover, failover or query`,
		"query --time-out=soon":           `--time-out "soon": want seconds, such as 1200, or a duration, such as 20m`,
		"query --lost --token x":          "these options are mutually exclusive",
		"switchover -m primary --token x": "invalid token",
	} {
		if a := l.sdr("", args); a.code != exitUsage || !strings.Contains(a.errOut, want) {
			t.Errorf("%s: want %q:\n%v", args, want, a)
		}
	}
	if a := l.sdr("", "abort"+toSouth); a.code != exitRefused || !strings.Contains(a.errOut, "no task is in progress") {
		t.Errorf("nothing to take back: %v", a)
	}
}
