// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// site is one of two clusters in which each server has a manager. Both clusters use the same member
// names, like two sites that were set up identically.
type site struct {
	*testing.T
	name    string
	ctx     context.Context
	store   *memory.Store
	admin   *ha.Admin
	source  *ha.Source
	members map[ha.MemberID]*member
	nodes   map[ha.MemberID]*ha.Node
}

// newSites creates two clusters that list each other. The first has a database, and the second will
// become its standby cluster.
func newSites(t *testing.T, names [2]string, sizes [2]int) (a, b *site) {
	t.Helper()
	from := shared.prepare(t)
	base, err := makeDir()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 6*limit)
	t.Cleanup(func() {
		cancel()
		if err := os.RemoveAll(base); err != nil {
			t.Error(err)
		}
	})
	var peers [2][]opengauss.Peer
	var addresses [2][]string
	for i, n := range sizes {
		for k := range n {
			p := opengauss.Peer{Member: ha.MemberID("m-" + strconv.Itoa(k+1)), Host: "127.0.0.1", Port: freePort(t)}
			peers[i], addresses[i] = append(peers[i], p), append(addresses[i], "127.0.0.1:"+strconv.Itoa(p.Port))
		}
	}
	var sites [2]*site
	for i, name := range names {
		store := memory.New()
		s := &site{T: t, name: name, ctx: ctx, store: store, admin: ha.NewAdmin(store, name, "test"), members: map[ha.MemberID]*member{}, nodes: map[ha.MemberID]*ha.Node{}}
		for k, p := range peers[i] {
			dir := filepath.Join(base, name+"-"+string(p.Member))
			if i == 0 {
				if out, err := exec.Command("cp", "-a", from, dir).CombinedOutput(); err != nil {
					t.Fatalf("cp: %v: %s", err, out)
				}
			}
			cfg := config(p.Member, dir, p.Port, slices.Delete(slices.Clone(peers[i]), k, k+1))
			cfg.OtherCluster = addresses[1-i]
			s.members[p.Member] = newMember(t, cfg)
		}
		t.Cleanup(func() {
			for m := range s.nodes {
				s.abandon(m)
			}
		})
		sites[i] = s
	}
	sites[1].source = &ha.Source{Cluster: names[0], Addresses: addresses[0]}
	return sites[0], sites[1]
}

func (s *site) start(names ...ha.MemberID) {
	s.Helper()
	ttl := 4 * time.Second
	if !shared.simulated {
		ttl = 15 * time.Second // four servers and their nodes may share two processors
	}
	for _, name := range names {
		m := s.members[name]
		n, err := ha.Start(s.ctx, ha.Config{
			Cluster: s.name, Name: name, Address: m.Upstream().Address, Engine: m.engine, Store: s.store, Source: s.source,
			Settings: ha.Settings{TTL: ttl, RejoinAfter: 2 * ttl, Durability: ha.Durability{K: 1}}, Logger: logger().Named(s.name),
		})
		if err != nil {
			s.Fatal(err)
		}
		s.nodes[name] = n
	}
}

// abandon stops a member's node abruptly.
func (s *site) abandon(name ha.MemberID) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.nodes[name].Close(ended); err != nil && !errors.Is(err, context.Canceled) {
		s.Error(err)
	}
	delete(s.nodes, name)
}

// kill simulates the loss of a machine: the node stops immediately and the server receives SIGKILL.
func (s *site) kill(name ha.MemberID) {
	s.Helper()
	s.abandon(name)
	if err := s.members[name].Kill(); err != nil {
		s.Log(err) // a primary's server has already stopped
	}
}

func (s *site) asSource() ha.Source {
	src := ha.Source{Cluster: s.name}
	for i := range len(s.members) {
		src.Addresses = append(src.Addresses, s.members[ha.MemberID("m-"+strconv.Itoa(i+1))].Upstream().Address)
	}
	return src
}

// until waits until the cluster status satisfies a condition.
func (s *site) until(what string, is func(ha.ClusterStatus) bool) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, 2*limit)
	defer cancel()
	var last ha.ClusterStatus
	for last = range s.admin.Watch(ctx) {
		if is(last) {
			return
		}
	}
	for _, m := range last.Members {
		s.Logf("%s: alive %v, %v, %+v", m.Name, m.Alive, m.Role, m.Status)
	}
	s.Fatalf("%s: timed out waiting for %s: %+v", s.name, what, last.Source)
}

// follows waits until the site is a complete standby cluster whose main standby is not the given
// member, and returns the main standby.
func (s *site) follows(not ha.MemberID) (now ha.MemberID) {
	s.Helper()
	s.until("a whole standby cluster", func(st ha.ClusterStatus) bool {
		if st.Source == nil || st.Source.Main == "" || st.Source.Main == not || !st.Source.Streams || !st.Source.Status.Writable {
			return false
		}
		now = st.Source.Main
		for _, m := range st.Members {
			if m.Alive && m.Name != now && (!m.Status.Streaming || m.Status.Upstream != now || m.Role != ha.RoleCascade) {
				return false
			}
		}
		return true
	})
	return now
}

func (s *site) primary() ha.MemberID {
	s.Helper()
	st, err := s.admin.AwaitPrimary(s.ctx)
	if err != nil {
		s.Fatal(err)
	}
	return st.Primary
}

// reaches writes a row on this site and waits until it appears on every running member of the other
// site.
func (s *site) reaches(there *site) {
	s.Helper()
	key := rand.Text()
	if err := s.members[s.primary()].Write(s.ctx, key); err != nil {
		s.Fatal(err)
	}
	for name := range there.nodes {
		await(s, "a row at "+there.name+"/"+string(name), func() bool {
			has, err := there.members[name].Has(s.ctx, key)
			return err == nil && has
		})
	}
}

// senders lists the standbys that stream from a server, and whether each counts as synchronous.
func (m *member) senders(ctx context.Context, t testing.TB) (names []string) {
	t.Helper()
	conn, err := m.connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	rows, err := conn.Query(ctx, "SELECT application_name, sync_state FROM pg_stat_replication")
	if err != nil {
		t.Fatal(err)
	}
	for rows.Next() {
		var name, state string
		if err := rows.Scan(&name, &state); err != nil {
			t.Fatal(err)
		}
		names = append(names, opengauss.StandbyName(name)+" "+state)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return names
}

// TestStandbyCluster runs a primary cluster and its standby cluster through the loss of the main
// standby, a switchover within the source, and a planned switchover between the clusters in both
// directions.
func TestStandbyCluster(t *testing.T) {
	a, b := newSites(t, [2]string{"north", "south"}, [2]int{2, 3})
	a.start("m-1")
	a.primary()
	a.start("m-2")
	b.start("m-1", "m-2", "m-3")

	main := b.follows("")
	a.reaches(b)
	if names := a.members[a.primary()].senders(a.ctx, t); !slices.Contains(names, "standby.south."+string(main)+" Async") {
		t.Errorf("WAL senders = %q, want the main standby %s as an asynchronous one", names, main)
	}
	if err := b.members[main].Write(a.ctx, "refused"); err == nil {
		t.Error("a main standby accepts writes")
	}

	b.kill(main)
	next := b.follows(main)
	a.reaches(b)
	b.start(main)
	if now := b.follows(""); now != next {
		t.Errorf("the main standby is %s, and was %s", now, next)
	}

	if _, err := a.admin.Switchover(a.ctx, ""); err != nil {
		t.Fatal(err)
	}
	b.follows("")
	a.reaches(b)

	move(t, a, b)
	move(t, b, a)
	if s, err := a.admin.Status(a.ctx); err != nil || s.Source != nil {
		t.Errorf("in the end: %+v, %v", s.Source, err)
	}
}

// move performs a planned switchover between two clusters while a client writes.
func move(t *testing.T, from, to *site) {
	t.Helper()
	old, stop, done := from.members[from.primary()], make(chan struct{}), make(chan struct{})
	acked := []string{rand.Text()}
	if err := old.Write(from.ctx, acked[0]); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(done)
		for {
			select {
			case <-stop:
				return
			default:
			}
			if key := rand.Text(); old.Write(from.ctx, key) == nil {
				acked = append(acked, key)
			}
		}
	}()
	answer, err := from.admin.FollowCluster(from.ctx, ha.FollowSpec{Source: to.asSource(), Reason: "maintenance"})
	if err != nil {
		t.Fatal(err)
	}
	closed := time.Now()
	order := ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End}
	plan, err := to.admin.Plan(to.ctx, order.Order())
	if err != nil || plan.Refused != "" || plan.Loss.Kind != ha.LossSafe {
		t.Errorf("plan: %+v, %v; want plan.Refused = \"\", plan.Loss.Kind = LossSafe and no error", plan, err)
	}
	if _, err := to.admin.PromoteCluster(to.ctx, order); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s to %s: writes were blocked for %v after the first order had ended", from.name, to.name, time.Since(closed).Round(time.Millisecond))
	close(stop)
	<-done
	p := to.members[to.primary()]
	missing := 0
	for _, key := range acked {
		if has, err := p.Has(to.ctx, key); err != nil || !has {
			missing++
		}
	}
	if missing > 0 {
		t.Errorf("%d of %d acknowledged rows are missing", missing, len(acked))
	}
	s, err := to.admin.Status(to.ctx)
	if err != nil || s.Reign.Loss.Kind != ha.LossSafe {
		t.Errorf("the recorded loss is %v, with the error %v; want a safe promotion and no error", s.Reign.Loss, err)
	}
	from.follows("")
	to.reaches(from)
}

// TestFormerSourceFollows force-promotes a standby cluster while its source keeps running, and then
// makes the source follow it. Builds from the other cluster must discard the source's diverged
// writes and preserve its client authentication rules.
func TestFormerSourceFollows(t *testing.T) {
	a, b := newSites(t, [2]string{"east", "west"}, [2]int{2, 2})
	a.start("m-1")
	a.primary()
	a.start("m-2")
	b.start("m-1", "m-2")
	b.follows("")
	a.reaches(b)
	if _, err := b.admin.PromoteCluster(b.ctx, ha.PromoteClusterSpec{Force: true, Reason: "the cable is cut"}); err != nil {
		t.Fatal(err)
	}
	old := a.primary()
	if err := a.members[old].Write(a.ctx, "thrown away"); err != nil {
		t.Fatal(err)
	}
	rule := conf.HBARule{Type: "host", Databases: conf.Words("shop"), Users: conf.Words("clerk"), Method: "sha256", Address: conf.HBAToken{Text: "10.1.2.0/24"}}
	hba := filepath.Join(a.members[old].cfg.DataDir, "pg_hba.conf")
	if err := conf.EditHBA(a.ctx, hba, func(h *conf.HBA) error { return h.Set(rule) }); err != nil {
		t.Fatal(err)
	}
	if _, err := a.admin.FollowCluster(a.ctx, ha.FollowSpec{Source: b.asSource(), Force: true}); err != nil {
		t.Fatal(err)
	}
	if main := a.follows(""); main != old {
		t.Errorf("the main standby is %s, and the primary was %s", main, old)
	}
	b.reaches(a)
	for name, m := range a.members {
		if has, err := m.Has(a.ctx, "thrown away"); err != nil || has {
			t.Errorf("%s: still there: %v, %v", name, has, err)
		}
	}
	if text, err := os.ReadFile(hba); err != nil || !strings.Contains(string(text), "clerk") {
		t.Errorf("the rules for clients: %s, %v", text, err)
	}
}

// TestLastWALIsFetchedFromASourceStandby covers the loss of the source's primary when only a
// standby of the source has the last acknowledged rows. The main standby must fetch them before it
// is promoted, which requires it to run as a cascade standby.
func TestLastWALIsFetchedFromASourceStandby(t *testing.T) {
	a, b := newSites(t, [2]string{"up", "down"}, [2]int{2, 2})
	a.start("m-1")
	a.primary()
	a.start("m-2")
	b.start("m-1", "m-2")
	b.follows("")
	a.reaches(b)
	b.kill("m-1")
	b.kill("m-2")
	lead, other := a.primary(), ha.MemberID("m-2")
	if lead == other { // high load can trigger a failover
		other = "m-1"
	}
	if err := a.members[lead].Write(a.ctx, "the last row"); err != nil {
		t.Fatal(err)
	}
	a.kill(other) // kill it first, or it would be promoted
	a.kill(lead)
	if err := a.members[other].engine.Start(a.ctx, ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Fatal(err)
	}
	b.start("m-1", "m-2")
	b.until("a main standby", func(s ha.ClusterStatus) bool { return s.Source != nil && s.Source.Main != "" })
	if _, err := b.admin.PromoteCluster(b.ctx, ha.PromoteClusterSpec{SourceStopped: true, Reason: "the site burns"}); err != nil {
		t.Fatal(err)
	}
	if has, err := b.members[b.primary()].Has(b.ctx, "the last row"); err != nil || !has {
		t.Errorf("the last row is there: %v, %v", has, err)
	}
	b.reaches(b)
}
