// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// site is one of two clusters of real servers with managers. Both clusters use the same member
// names.
type site struct {
	*family
	name   string
	source *ha.Source
}

func newSite(t *testing.T, name string, n int, source *ha.Source) *site {
	t.Helper()
	needPostgres(t)
	store := memory.New()
	ctx, cancel := context.WithTimeout(context.Background(), 5*limit)
	t.Cleanup(cancel)
	s := &site{name: name, source: source, family: &family{
		T: t, ctx: ctx, store: store, admin: ha.NewAdmin(store, name, "test"), members: map[ha.MemberID]*member{}, nodes: map[ha.MemberID]*ha.Node{},
	}}
	base := tempDir(t)
	for i := range n {
		m := ha.MemberID(fmt.Sprintf("m-%d", i+1))
		if source == nil {
			s.members[m] = newCopy(t, base, m).withFsync()
		} else {
			s.members[m] = newMember(t, base, m).withFsync() // without data
		}
	}
	t.Cleanup(func() {
		for m := range s.nodes {
			s.abandon(m)
		}
	})
	return s
}

func (s *site) start(name ha.MemberID) {
	s.Helper()
	m := s.members[name]
	n, err := ha.Start(s.ctx, ha.Config{
		Cluster: s.name, Name: name, Address: m.Upstream().Address, Engine: m.engine, Store: s.store, Source: s.source,
		Settings: ha.Settings{TTL: 4 * time.Second, RejoinAfter: 8 * time.Second, Durability: ha.Durability{K: 1}}, Logger: logger(),
	})
	if err != nil {
		s.Fatal(err)
	}
	s.nodes[name] = n
}

func (s *site) asSource() ha.Source {
	src := ha.Source{Cluster: s.name}
	for i := range len(s.members) {
		src.Addresses = append(src.Addresses, s.members[ha.MemberID(fmt.Sprintf("m-%d", i+1))].Upstream().Address)
	}
	return src
}

// follows waits until the site is a healthy standby cluster, and returns its main standby. If a
// member is specified, it also waits until that member is the main standby.
func (s *site) follows(main ha.MemberID) ha.MemberID {
	s.Helper()
	var now ha.MemberID
	s.until("a whole standby cluster", func() bool {
		st := s.status()
		if st.Source == nil || st.Source.Main == "" || !st.Source.Streams || !st.Source.Status.Writable || main != "" && st.Source.Main != main {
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
	testkit.Must(s.T, err)
	return st.Primary
}

// reaches writes a row on this site and waits for it on all running members of the other site.
func (s *site) reaches(there *site) {
	s.Helper()
	key := rowKey()
	testkit.Must(s.T, s.members[s.primary()].Write(s.ctx, key))
	for name := range there.nodes {
		there.until("a row arrives at "+string(name), func() bool {
			has, err := there.members[name].Has(s.ctx, key)
			return err == nil && has
		})
	}
}

// TestStandbyCluster runs a primary cluster and a standby cluster on real servers. It covers the
// loss of the main standby, a switchover within the source cluster, and a planned switchover
// between the clusters in both directions.
func TestStandbyCluster(t *testing.T) {
	a := newSite(t, "north", 2, nil)
	a.start("m-1")
	a.primary()
	a.start("m-2")
	src := a.asSource()
	b := newSite(t, "south", 2, &src)
	b.start("m-1")
	b.start("m-2")

	main := b.follows("")
	a.reaches(b)
	a.until("only the standby cluster streams and does not confirm", func() bool {
		const names = "SELECT string_agg(application_name, ' ' ORDER BY application_name) FROM pg_stat_replication WHERE sync_state = 'async'"
		return a.members[a.primary()].ask(a.ctx, t, names) == "south/"+string(main)
	})

	b.kill(main)
	other := ha.MemberID("m-1")
	if main == other {
		other = "m-2"
	}
	b.follows(other)
	a.reaches(b)
	b.start(main)
	b.follows(other)

	_, err := a.admin.Switchover(a.ctx, "")
	testkit.Must(t, err)
	b.follows(other)
	a.reaches(b)

	move(t, a, b)
	move(t, b, a)
	if s := a.status(); s.Source != nil {
		t.Errorf("in the end: %+v", s.Source)
	}
	b.until("no alarm is left", func() bool { return len(b.status().Alarms()) == 0 })
}

// move performs a planned switchover of two clusters while a client writes.
func move(t *testing.T, from, to *site) {
	t.Helper()
	var acked []string
	old, stop, done := from.members[from.primary()], make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-stop:
				return
			default:
			}
			if key := rowKey(); old.Write(from.ctx, key) == nil {
				acked = append(acked, key)
			}
		}
	}()
	answer, err := from.admin.FollowCluster(from.ctx, ha.FollowSpec{Source: to.asSource(), Reason: "maintenance"})
	testkit.Must(t, err)
	closed := time.Now()
	order := ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End}
	plan, err := to.admin.Plan(to.ctx, order.Order())
	testkit.Must(t, err)
	if plan.Refused != "" || plan.Loss.Kind != ha.LossSafe {
		t.Errorf("plan: %+v; want plan.Refused = \"\" and plan.Loss.Kind = LossSafe", plan)
	}
	_, err = to.admin.PromoteCluster(to.ctx, order)
	testkit.Must(t, err)
	t.Logf("%s to %s: writes were blocked for %v after the first order had ended", from.name, to.name, time.Since(closed).Round(time.Millisecond))
	close(stop)
	<-done
	p := to.members[to.primary()]
	has := p.ask(to.ctx, t, "SELECT count(*)::text FROM rows WHERE key IN ('"+strings.Join(acked, "','")+"')")
	if len(acked) == 0 || has != fmt.Sprint(len(acked)) {
		t.Errorf("%s of %d acknowledged rows are there", has, len(acked))
	}
	if r := to.status().Reign; r.Loss.Kind != ha.LossSafe {
		t.Errorf("the recorded loss is %v, want a safe promotion", r.Loss)
	}
	from.follows("")
	to.reaches(from)
}
