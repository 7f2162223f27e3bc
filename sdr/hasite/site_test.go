// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// lab has two clusters of three simulated servers each, with a store for each site.
type lab struct {
	testing.TB
	servers *hatest.Servers
	north   *cluster
	south   *cluster
}

type cluster struct {
	*hasite.Site
	store *memory.Store
	admin *ha.Admin
	names []ha.MemberID
	nodes []*ha.Node
}

// newLab starts both clusters. The second is created as a copy of the first.
func newLab(t testing.TB) *lab {
	l := &lab{TB: t, servers: hatest.NewServers()}
	l.north = l.start("north", nil)
	if _, err := l.north.admin.AwaitPrimary(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.south = l.start("south", l.addresses(l.north))
	for _, c := range []*cluster{l.north, l.south} {
		for st := range c.admin.Watch(t.Context()) {
			silent := func(m ha.MemberReport) bool { return m.Status.Address == "" }
			if len(st.Members) == len(c.names) && !slices.ContainsFunc(st.Members, silent) && (c == l.north || st.Source != nil) && len(st.Alarms()) == 0 {
				break // all members are up; a late one would raise an alarm and be unknown to the other site
			}
		}
	}
	return l
}

func (l *lab) addresses(c *cluster) *ha.Source {
	src := &ha.Source{Cluster: c.Name()}
	for _, name := range c.names {
		src.Addresses = append(src.Addresses, l.servers.Server(name).Address())
	}
	return src
}

func (l *lab) start(name string, source *ha.Source) *cluster {
	store := memory.New()
	c := &cluster{Site: hasite.New(store, name, "test"), store: store, admin: ha.NewAdmin(store, name, "test")}
	for i := range 3 {
		c.names = append(c.names, ha.MemberID(fmt.Sprintf("%s-%d", name, i+1)))
	}
	for _, m := range c.names {
		s := l.servers.Server(m)
		n, err := ha.Start(l.Context(), ha.Config{
			Cluster: name, Name: m, Address: s.Address(), Engine: s, Store: store, Source: source,
			Settings: ha.Settings{TTL: 4 * time.Second, Durability: ha.Durability{K: 1}},
		})
		if err != nil {
			l.Fatal(err)
		}
		c.nodes = append(c.nodes, n)
	}
	l.Cleanup(func() {
		for _, n := range c.nodes {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			if err := n.Close(ctx); err != nil {
				l.Logf("close: %v", err)
			}
			cancel()
		}
	})
	return c
}

// run runs a task, confirms every question, and returns the questions.
func (l *lab) run(task sdr.Task, err error) []string {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
	var asked []string
	r := task.Runner()
	r.Poll = 20 * time.Millisecond
	r.Confirm = func(_ context.Context, q string) (bool, error) { asked = append(asked, q); return true, nil }
	began := time.Now()
	ctx, cancel := context.WithTimeout(l.Context(), 3*time.Minute)
	defer cancel()
	err = r.Run(ctx)
	for errors.Is(err, plan.ErrBusy) && ctx.Err() == nil { // the task's lock expired on a busy machine, so retry as an operator would
		err = r.Run(ctx)
	}
	if err != nil {
		for _, c := range []*cluster{l.north, l.south} {
			st, _ := c.admin.Status(l.Context())
			for _, m := range st.Members {
				l.Logf("%s: %+v", m.Name, m)
			}
		}
		l.Fatalf("task %s failed: %v", task.Plan.Name, err)
	}
	l.Logf("%s: %v, asked %q", task.Plan.Name, time.Since(began).Round(time.Millisecond), asked)
	return asked
}

// write writes to whichever site accepts writes. The stop function returns the acknowledged rows.
func (l *lab) write() (stop func() []string) {
	w := rowtest.NewGroup(l.Context())
	l.Cleanup(w.Stop)
	for _, c := range []*cluster{l.north, l.south} {
		for _, name := range c.names {
			w.Go(time.Millisecond, func(ctx context.Context, n int64) error {
				s := l.servers.Server(name)
				if !s.Writable() {
					return errors.New("the server is not writable")
				}
				if l.writable(l.north) && l.writable(l.south) && l.writable(l.north) {
					l.Error("both sites accept writes")
				}
				ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
				defer cancel()
				return s.Write(ctx, w.Key(n))
			})
		}
	}
	return func() []string {
		w.Stop()
		return w.Keys()
	}
}

func (l *lab) writable(c *cluster) bool {
	return slices.ContainsFunc(c.names, func(name ha.MemberID) bool { return l.servers.Server(name).Writable() })
}

// has checks that rows exist on a cluster's primary.
func (l *lab) has(c *cluster, rows []string) {
	l.Helper()
	st, err := c.admin.AwaitPrimary(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	there := l.servers.Server(st.Primary).Rows()
	lost := 0
	for _, row := range rows {
		if !slices.Contains(there, row) {
			lost++
		}
	}
	if len(rows) == 0 || lost > 0 {
		l.Errorf("%s lacks %d of %d rows that were acknowledged", c.Name(), lost, len(rows))
	}
}

// wants waits until both sites have the expected roles.
func (l *lab) wants(primary, standby string) sdr.Status {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), 20*time.Second)
	defer cancel()
	m := &sdr.Monitor{A: l.north, B: l.south}
	var st sdr.Status
	for st = range m.Watch(ctx, 20*time.Millisecond) {
		if st.Primary == primary && st.Standby == standby {
			return st
		}
	}
	l.Fatalf("want %q as primary and %q as standby site: %+v", primary, standby, st)
	return st
}

// TestDisasterRecoveryLifecycle runs through the lifecycle of a disaster recovery setup while
// clients write: start, switchover in both directions, failover, return and stop.
func TestDisasterRecoveryLifecycle(t *testing.T) {
	l := newLab(t)
	if asked := l.run(sdr.Start(l.north, l.south)); len(asked) != 0 {
		t.Errorf("a copy of the other site has nothing to lose, and was asked %q", asked)
	}
	if st := l.wants("north", "south"); len(st.Alarms) != 0 {
		t.Errorf("alarms: %q; want len(st.Alarms) = 0", st.Alarms)
	}

	stopWriting := l.write()
	l.run(sdr.Switchover(l.north, l.south))
	l.wants("south", "north")
	l.run(sdr.Switchover(l.south, l.north))
	l.wants("north", "south")
	l.has(l.north, stopWriting())

	asked := l.run(sdr.Failover(l.south, l.north))
	if len(asked) != 1 || !strings.Contains(asked[0], "south lacked") {
		t.Errorf("asked %q; want len(asked) = 1 and the text \"south lacked\"", asked)
	}
	l.run(sdr.Return(l.south, l.north))
	l.wants("south", "north")

	l.run(sdr.Stop(l.south, l.north))
	st := sdr.Query(t.Context(), l.north, l.south)
	if n, s := st.Sites[0], st.Sites[1]; n.Role != sdr.RoleAlone || n.Writable || s.Role != sdr.RoleAlone || !s.Writable {
		t.Errorf("after the stop: %+v", st)
	}
	revoked := func(c *cluster) []string {
		st, err := c.admin.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return st.Revoked
	}
	if n, s := revoked(l.north), revoked(l.south); !slices.Equal(n, l.addresses(l.south).Addresses) || !slices.Equal(s, l.addresses(l.north).Addresses) {
		t.Errorf("after the stop, north has revoked %v and south %v", n, s)
	}
	l.run(sdr.Start(l.south, l.north))
	if n, s := revoked(l.north), revoked(l.south); len(n)+len(s) > 0 {
		t.Errorf("after another start, north has revoked %v and south %v", n, s)
	}
}

// TestStartReplacesData verifies that a standalone cluster becomes a copy of another once the
// operator confirms.
func TestStartReplacesData(t *testing.T) {
	l := &lab{TB: t, servers: hatest.NewServers()}
	l.north, l.south = l.start("north", nil), l.start("south", nil)
	for _, c := range []*cluster{l.north, l.south} {
		st, err := c.admin.AwaitPrimary(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := l.servers.Server(st.Primary).Write(t.Context(), "of "+c.Name()); err != nil {
			t.Fatal(err)
		}
	}
	asked := l.run(sdr.Start(l.north, l.south))
	if len(asked) != 1 || !strings.Contains(asked[0], "All data of south will be replaced with a copy of north") || !strings.Contains(asked[0], "accepts writes") {
		t.Errorf("asked %q; want one question, which says that south accepts writes and loses its data", asked)
	}
	l.wants("north", "south")
	for _, name := range l.south.names {
		if rows := l.servers.Server(name).Rows(); !slices.Equal(rows, []string{"of north"}) {
			t.Errorf("%s has %q; want only the row of north", name, rows)
		}
	}
	stopWriting := l.write()
	l.run(sdr.Switchover(l.north, l.south))
	l.wants("south", "north")
	l.has(l.south, stopWriting())
}

// TestStartCopiesTheNewDatabaseOfTheSource gives the source another database at the same addresses, as a restore does.
func TestStartCopiesTheNewDatabaseOfTheSource(t *testing.T) {
	l := newLab(t)
	for i, name := range l.north.names {
		if err := l.north.nodes[i].Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.servers.Server(name).Kill()
		l.servers.Server(name).Wipe()
	}
	l.north = l.start("north", nil)
	st, err := l.north.admin.AwaitPrimary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := l.servers.Server(st.Primary).Write(t.Context(), "restored"); err != nil {
		t.Fatal(err)
	}
	for st := range l.south.admin.Watch(t.Context()) {
		if slices.ContainsFunc(st.Advice, func(r ha.Remedy) bool { return strings.Contains(r.Requires, "has a new database") && r.Loses != "" }) {
			break
		}
	}
	if asked := l.run(sdr.Start(l.north, l.south)); len(asked) != 1 {
		t.Errorf("asked %q, want one question", asked)
	}
	l.wants("north", "south")
	for _, name := range l.south.names {
		if rows := l.servers.Server(name).Rows(); !slices.Equal(rows, []string{"restored"}) {
			t.Errorf("%s has %q, want only the row of the new database", name, rows)
		}
	}
	stopWriting := l.write()
	l.run(sdr.Switchover(l.north, l.south))
	l.has(l.south, stopWriting())
}

// TestForgetRemovesTaskRecords verifies that a task's records in the store are removed with the
// cluster.
func TestForgetRemovesTaskRecords(t *testing.T) {
	l := newLab(t)
	l.run(sdr.Start(l.north, l.south))
	for _, n := range l.south.nodes {
		if err := n.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.south.admin.Forget(t.Context(), "south"); err != nil {
		t.Fatal(err)
	}
	if left, err := l.south.store.Load(t.Context(), ""); err != nil || len(left.Entries) != 0 {
		t.Errorf("left: %v, %v; want len(left.Entries) = 0 and no error", left.Entries, err)
	}
	if _, err := l.south.Look(t.Context()); !errors.Is(err, sdr.ErrUnseen) {
		t.Errorf("look at nothing: %v; want ErrUnseen", err)
	}
}
