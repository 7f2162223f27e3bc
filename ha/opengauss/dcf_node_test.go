// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// groupLimit is the timeout of every wait in these tests. A real server can take a minute to start
// on a busy machine, some waits cover several starts, and one covers the creation of a database.
const groupLimit = 30 * time.Minute

// managed is a DCF group in which each member has a manager (an ha.Node).
type managed struct {
	cluster
	t     *testing.T
	store *memory.Store
	admin *ha.Admin
	nodes []*ha.Node
}

// manage creates a node for each member of a group.
func manage(t *testing.T, c cluster) *managed {
	t.Helper()
	g := &managed{cluster: c, t: t, store: memory.New(), nodes: make([]*ha.Node, len(c))}
	g.admin = ha.NewAdmin(g.store, "group", "test")
	for i := range c {
		g.start(i)
	}
	t.Cleanup(func() {
		for i := range g.nodes {
			g.close(i)
		}
	})
	return g
}

func (g *managed) start(i int) {
	g.t.Helper()
	m := g.cluster[i]
	ttl := 2 * time.Second
	if !shared.simulated {
		ttl = 10 * time.Second // three servers and their nodes may share two processors
	}
	n, err := ha.Start(g.t.Context(), ha.Config{
		Cluster: "group", Name: m.cfg.Member, Address: m.engine.Upstream().Address, Engine: m.engine, Store: g.store, Logger: logger(),
		KeepServer: true, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF, TTL: ttl},
	})
	if err != nil {
		g.t.Fatal(err)
	}
	g.nodes[i] = n
}

// close stops a node and leaves its server running.
func (g *managed) close(i int) {
	if g.nodes[i] == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), groupLimit)
	defer cancel()
	if err := g.nodes[i].Close(ctx); err != nil {
		g.t.Error(err)
	}
	g.nodes[i] = nil
}

// status waits until the cluster status satisfies a condition.
func (g *managed) status(what string, is func(ha.ClusterStatus) bool) ha.ClusterStatus {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), groupLimit)
	defer cancel()
	var last ha.ClusterStatus
	for s := range g.admin.Watch(ctx) {
		if last = s; is(s) {
			return s
		}
	}
	for _, m := range last.Members {
		g.t.Logf("%s: alive %v, %s, running %v, writable %v, %+v, %s", m.Name, m.Alive, m.Status.State, m.Status.Running, m.Status.Writable, m.Status.Group, m.Status.Problem)
	}
	g.t.Fatalf("timed out waiting for %s: primary %q, writable %v, group %+v", what, last.Primary, last.Writable, last.Group)
	return last
}

func (g *managed) led(what string) (ha.ClusterStatus, int) {
	g.t.Helper()
	s := g.status(what, func(s ha.ClusterStatus) bool { return s.Writable })
	return s, g.index(s.Primary)
}

func (g *managed) index(m ha.MemberID) int {
	return slices.IndexFunc(g.cluster, func(x *member) bool { return x.cfg.Member == m })
}

// awaitGroup is like await, with groupLimit as the timeout.
func awaitGroup(t testing.TB, what string, ok func() bool) {
	t.Helper()
	testkit.Await(t, groupLimit, what, ok)
}

// write writes rows to the current leader until the test ends or the writer is stopped.
func (g *managed) write() *rowtest.Group {
	admin, members := g.admin, g.cluster // the test may change the fields
	w := rowtest.NewGroup(g.t.Context())
	g.t.Cleanup(w.Stop)
	w.Go(10*time.Millisecond, func(ctx context.Context, n int64) error {
		s, err := admin.Status(ctx)
		i := slices.IndexFunc(members, func(m *member) bool { return m.cfg.Member == s.Primary })
		if err != nil || !s.Writable || i < 0 {
			return errors.Join(errors.New("there is no writable leader"), err)
		}
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		return members[i].Write(ctx, w.Key(n))
	})
	return w
}

// awaitRows waits until more rows are acknowledged.
func awaitRows(t *testing.T, w *rowtest.Group, what string) {
	t.Helper()
	before := w.Len()
	awaitGroup(t, what, func() bool { return w.Len() > before+2 })
}

// TestDCFGroupManagedByNodes runs a DCF group of real processes, each managed by an ha.Node, through
// everything that package ha handles: a killed leader, a switchover, loss of the majority, minority
// mode and normal mode. A client writes throughout, and every acknowledged row must exist at the
// end.
func TestDCFGroupManagedByNodes(t *testing.T) {
	g := manage(t, newGroup(t, 3))
	w := g.write()

	s, first := g.led("a leader")
	if s.Group == nil || s.Group.Leader != s.Primary || !s.Group.Majority || s.Reign.Elected == 0 {
		t.Errorf("%+v, reign %+v; want the primary as the elected leader of a majority", s.Group, s.Reign)
	}
	awaitRows(t, w, "writes")

	if err := g.cluster[first].Kill(); err != nil {
		t.Fatal(err)
	}
	g.status("another leader", func(now ha.ClusterStatus) bool { return now.Writable && now.Reign.Elected > s.Reign.Elected })
	awaitRows(t, w, "writes after the leader was killed")
	g.status("the killed one to be back", func(s ha.ClusterStatus) bool {
		return s.Members[first].Status.Running && (s.Members[first].Status.Streaming || s.Members[first].Status.Writable)
	})
	g.switchover()
	awaitRows(t, w, "writes after the switchover")
	g.loseMajority(w)
	w.Stop()
	g.everyRow(w)
}

// switchover transfers leadership and checks the cases in which that is refused.
func (g *managed) switchover() {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), groupLimit)
	defer cancel()
	s, lead := g.led("a leader")
	var no *ha.RefusedError
	if _, err := g.admin.Failover(ctx, ""); !errors.As(err, &no) {
		g.t.Errorf("failover: %v", err)
	}
	if _, err := g.admin.Switchover(ctx, s.Primary); !errors.As(err, &no) {
		g.t.Errorf("switchover to the leader: %v", err)
	}
	to := g.cluster[(lead+1)%3].cfg.Member
	g.status("a follower", func(s ha.ClusterStatus) bool { return s.Members[g.index(to)].Status.Streaming })
	if a, err := g.admin.Switchover(ctx, to); err != nil || a.Primary != to {
		g.t.Errorf("switchover: %+v, %v", a, err)
	}
	s, _ = g.led("the new leader")
	if s.Primary != to || s.Reign.Cause != "switchover" {
		g.t.Errorf("%s leads, %+v", s.Primary, s.Reign)
	}
	g.status("all to follow", func(s ha.ClusterStatus) bool {
		return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Name != s.Primary && !m.Status.Streaming })
	})
}

// loseMajority kills the servers and managers of two members, runs the third in minority mode, and
// returns to normal mode.
func (g *managed) loseMajority(w *rowtest.Group) {
	t := g.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*groupLimit)
	defer cancel()
	_, lead := g.led("a leader")
	survivor := g.cluster[lead].cfg.Member
	var gone []int
	for i := range g.cluster {
		if i != lead {
			gone = append(gone, i)
			g.close(i)
			if err := g.cluster[i].Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	g.status("the loss to be told", func(s ha.ClusterStatus) bool {
		return !s.Writable && s.Primary == "" && !s.Group.Majority &&
			slices.ContainsFunc(s.ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == ha.AlarmMajorityLost }) &&
			s.Members[lead].Status.Running && s.Members[lead].Status.Group.Alone == 1
	})
	// The surviving server exits when it detects the loss, and is restarted. Minority mode is not
	// possible until it runs again.
	var no *ha.RefusedError
	awaitGroup(t, "a refusal for want of a word on the others", func() bool {
		_, err := g.admin.SetRunMode(ctx, ha.RunModeSpec{Mode: ha.RunMinority})
		if !errors.As(err, &no) {
			t.Fatalf("without a word on the others: %v", err)
		}
		return no.Obstacles[0].Kind == ha.ObstacleUnproven
	})
	spec := ha.RunModeSpec{Mode: ha.RunMinority, Reason: "two machines burnt", Stopped: []ha.MemberID{g.cluster[gone[0]].cfg.Member, g.cluster[gone[1]].cfg.Member}}
	awaitGroup(t, "the order to be taken", func() bool {
		plan, err := g.admin.Plan(ctx, spec.Order())
		if err != nil {
			t.Fatal(err)
		}
		if plan.Refused != "" {
			return false
		}
		if plan.Target != survivor || plan.Risk == "" || plan.Loss.Kind != ha.LossUnknown {
			t.Fatalf("plan: %+v; want the survivor as the target, a risk and an unknown loss", plan)
		}
		if _, err = g.admin.Apply(ctx, plan); err != nil && !errors.Is(err, ha.ErrPlanStale) {
			t.Fatal(err)
		}
		return err == nil
	})
	awaitRows(t, w, "writes in minority mode")
	if s, _ := g.led("the survivor"); s.Primary != survivor || s.Group.Mode != ha.RunMinority || s.Reign.Cause != "minority" {
		t.Errorf("%s leads: %+v, %+v; want the survivor in minority mode", s.Primary, s.Group, s.Reign)
	}

	// Restart the survivor's node, and then bring back one of the other members.
	g.close(lead)
	g.start(lead)
	awaitRows(t, w, "writes beside a new run of the node")
	spec.Survivor = g.cluster[gone[0]].cfg.Member
	if _, err := g.admin.SetRunMode(ctx, spec); !errors.As(err, &no) || no.Obstacles[0].Kind != ha.ObstacleHolder || no.Obstacles[0].Member != survivor {
		t.Errorf("a second survivor: %v", err)
	}
	g.start(gone[0])
	g.status("normal mode", func(s ha.ClusterStatus) bool {
		return s.Group.Minority != nil && s.Group.Minority.Step == ha.MinorityDone && s.Writable
	})
	awaitRows(t, w, "writes by a majority")
	g.start(gone[1])
	if _, err := g.admin.SetRunMode(ctx, ha.RunModeSpec{Mode: ha.RunNormal}); !errors.As(err, &no) {
		t.Errorf("normal twice: %v", err)
	}
	g.status("all to be rebuilt", func(s ha.ClusterStatus) bool {
		return s.Group.Minority == nil && s.Writable && len(s.Alarms()) == 0
	})
	awaitRows(t, w, "writes by all")
}

// everyRow checks that every member has every acknowledged row.
func (g *managed) everyRow(w *rowtest.Group) {
	g.t.Helper()
	keys := w.Keys()
	g.t.Logf("%d rows acknowledged", len(keys))
	for _, m := range g.cluster {
		for _, key := range []string{keys[0], keys[len(keys)-1]} {
			awaitGroup(g.t, key+" on "+string(m.cfg.Member), func() bool {
				found, err := m.Has(g.t.Context(), key)
				return err == nil && found
			})
		}
		conn, err := m.connect(g.t.Context())
		if err != nil {
			g.t.Fatal(err)
		}
		for _, key := range keys {
			var n int
			if err := conn.QueryRow(g.t.Context(), "SELECT count(*) FROM rows WHERE key = $1", key).Scan(&n); err != nil || n != 1 {
				g.t.Errorf("%s: %q is there %d times: %v; want n = 1 and no error", m.cfg.Member, key, n, err)
			}
		}
		if err := conn.Close(g.t.Context()); err != nil {
			g.t.Error(err)
		}
	}
}
