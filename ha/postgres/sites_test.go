// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// startClient writes to whichever server of two sites accepts writes, as an application would.
func startClient(ctx context.Context, sites ...*site) *rowtest.Group {
	var all []*member
	for _, s := range sites {
		for i := range len(s.members) {
			all = append(all, s.members[ha.MemberID(fmt.Sprintf("m-%d", i+1))])
		}
	}
	w, at := rowtest.NewGroup(ctx), 0
	w.Go(0, func(ctx context.Context, n int64) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		err := all[at].Write(ctx, w.Key(n))
		if err != nil {
			at = (at + 1) % len(all)
		}
		return err
	})
	return w
}

// lacks returns the acknowledgement times of the rows that a server lacks.
func (m *member) lacks(ctx context.Context, t testing.TB, w *rowtest.Group) (when []time.Time) {
	t.Helper()
	has := " " + m.ask(ctx, t, "SELECT string_agg(key, ' ') FROM rows") + " "
	for _, ack := range w.Snapshot() {
		if !strings.Contains(has, " "+w.Key(ack.N)+" ") {
			when = append(when, w.Began.Add(ack.When.To))
		}
	}
	if w.Len() == 0 {
		t.Error("nothing was written")
	}
	return when
}

// stallReceiver suspends a standby's WAL receiver, so that the test can fail the upstream while WAL
// is in transit. That WAL is lost, as it would be on a long-distance link.
func (m *member) stallReceiver(ctx context.Context, t testing.TB) (end func()) {
	t.Helper()
	pid := m.background(ctx, t, "walreceiver")
	testkit.Must(t, syscall.Kill(pid, syscall.SIGSTOP))
	end = sync.OnceFunc(func() { // the process may have exited
		_ = syscall.Kill(pid, syscall.SIGTERM) // delivered as soon as the process resumes
		_ = syscall.Kill(pid, syscall.SIGCONT)
	})
	t.Cleanup(end)
	return end
}

// lookAtWriters returns the status of both sites while clients write. It also returns how long the
// first site's managers took to report the current WAL position, because on a busy machine their
// reports can be older than they claim.
func lookAtWriters(first *site, s *hasite.Site, m *sdr.Monitor) (st sdr.Status, late time.Duration) {
	first.Helper()
	asked := time.Now()
	var end wal.LSN
	testkit.Must(first.T, end.UnmarshalText([]byte(first.members[first.primary()].ask(first.ctx, first.T, "SELECT pg_current_wal_flush_lsn()::text"))))
	first.until("the position is told", func() bool {
		st, err := s.Look(first.ctx)
		return err == nil && st.End >= end
	})
	return m.Look(first.ctx), time.Since(asked)
}

// perform returns a function that runs a task, answers yes to every prompt, and returns the text of
// the prompts.
func perform(t testing.TB) func(sdr.Task, error) string {
	return func(task sdr.Task, err error) (asked string) {
		t.Helper()
		testkit.Must(t, err)
		return runTask(t, task)
	}
}

func runTask(t testing.TB, task sdr.Task) (asked string) {
	t.Helper()
	r := task.Runner()
	r.Poll = 50 * time.Millisecond
	r.Confirm = func(_ context.Context, question string) (bool, error) { asked += question; return true, nil }
	began := time.Now()
	if err := r.Run(t.Context()); err != nil {
		t.Fatalf("task %s failed: %v", task.Plan.Name, err)
	}
	t.Logf("%s: %v", task.Plan.Name, time.Since(began).Round(time.Millisecond))
	return asked
}

// TestSiteTasks runs the disaster recovery tasks on two clusters of three real servers each while a
// client writes. A switchover loses nothing, and a failover loses at most what the status showed.
func TestSiteTasks(t *testing.T) {
	a := newSite(t, "north", 3, nil)
	a.start("m-1")
	a.primary()
	a.start("m-2")
	a.start("m-3")
	src := a.asSource()
	b := newSite(t, "south", 3, &src)
	for name := range b.members {
		b.start(name)
	}
	b.follows("")
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	perform(t)(sdr.Start(north, south))

	w := startClient(t.Context(), a, b)
	defer w.Stop()
	monitor := &sdr.Monitor{A: north, B: south, Targets: sdr.Targets{RPO: 30 * time.Second}}
	stands := func(primary, standby string) (st sdr.Status) {
		t.Helper()
		a.until(primary+" is followed by "+standby, func() bool {
			st = monitor.Look(a.ctx)
			return st.Primary == primary && st.Standby == standby && st.RPO.Known
		})
		return st
	}
	stands("north", "south")
	for _, s := range []struct {
		from, to *hasite.Site
		at       *site
	}{{north, south, b}, {south, north, a}} {
		w.Gap()
		perform(t)(sdr.Switchover(s.from, s.to))
		stands(s.to.Name(), s.from.Name())
		s.at.reaches(map[*site]*site{a: b, b: a}[s.at])
		t.Logf("writes were blocked for %v", w.Gap().Round(time.Millisecond))
	}
	w.Stop()
	if lost := a.members[a.primary()].lacks(a.ctx, t, w); len(lost) > 0 {
		t.Errorf("two switchovers lost %d of %d rows", len(lost), w.Len())
	}

	// The first site is destroyed while clients write and the link to the other site is stalled.
	a.reaches(a) // a member that is still rejoining has no server to kill
	a.until("all has arrived", func() bool { return monitor.Look(a.ctx).RPO.Bytes == 0 })
	thaw := b.members[b.follows("")].stallReceiver(b.ctx, t)
	w = startClient(t.Context(), a)
	a.until("clients write", func() bool { return w.Len() > 50 })
	before, late := lookAtWriters(a, north, monitor)
	for name := range a.members {
		a.kill(name)
	}
	w.Stop()
	thaw()
	asked := perform(t)(sdr.Failover(south, sdr.Lost("north")))
	if !strings.Contains(asked, "two databases") || !strings.Contains(asked, "south lacked") {
		t.Errorf("asked %q; want the text \"two databases\" and the text \"south lacked\"", asked)
	}
	lost := b.members[b.primary()].lacks(b.ctx, t, w)
	t.Logf("RPO was %v; %d of %d rows are lost", before.RPO, len(lost), w.Len())
	for _, at := range lost {
		if at.Before(before.Safe.Add(-late)) {
			t.Errorf("a row of %v before the status is lost, and the RPO was %v", before.At.Sub(at), before.RPO)
		}
	}
	if has, told := b.status().Reign.Start, before.Sites[0].End; has.Behind(told) > before.RPO.Bytes {
		t.Errorf("of the WAL up to %v only that up to %v is there, and the RPO was %v", told, has, before.RPO)
	}

	// The first site returns, soon stops accepting writes, and then follows the second.
	for name := range a.members {
		a.start(name)
	}
	a.until("the old site sees that it is superseded", func() bool {
		st, err := north.Look(a.ctx)
		return err == nil && !st.Writable && st.Role == sdr.RoleOld
	})
	perform(t)(sdr.Return(south, north))
	stands("south", "north")
	b.reaches(a)

	perform(t)(sdr.Stop(south, north))
	b.until("the relation has ended", func() bool {
		st := sdr.Query(b.ctx, north, south)
		return st.Sites[0].Role == sdr.RoleAlone && st.Sites[1].Role == sdr.RoleAlone && st.Primary == "south"
	})
}

// TestFencedSiteKeepsItsWrites verifies that a site that was fenced in a failover keeps its
// unreplicated rows until the operator confirms that the site may rejoin.
func TestFencedSiteKeepsItsWrites(t *testing.T) {
	a := newSite(t, "north", 2, nil)
	a.start("m-1")
	a.primary()
	a.start("m-2")
	src := a.asSource()
	b := newSite(t, "south", 2, &src)
	b.start("m-1")
	b.start("m-2")
	b.follows("")
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	perform(t)(sdr.Start(north, south))

	a.reaches(b)
	thaw := b.members[b.follows("")].stallReceiver(b.ctx, t)
	w := startClient(t.Context(), a)
	a.until("clients write", func() bool { return w.Len() > 20 })
	w.Stop()
	lookAtWriters(a, north, &sdr.Monitor{A: north, B: south})
	for name := range a.members {
		a.kill(name)
	}
	thaw()
	a.until("the sessions of north have expired", func() bool { return a.status().Primary == "" })
	if asked := perform(t)(sdr.Failover(south, north)); !strings.Contains(asked, "south lacked at least") {
		t.Errorf("the failover asked %q", asked)
	}
	if len(b.members[b.primary()].lacks(b.ctx, t, w)) == 0 {
		t.Fatal("south has all rows, so the test proves nothing")
	}

	for name := range a.members {
		a.start(name)
	}
	a.until("north's servers run, and one is the main standby", func() bool {
		for _, m := range a.members {
			if _, err := m.Has(a.ctx, "any"); err != nil {
				return false
			}
		}
		return a.status().Source.Main != ""
	})
	if f := a.status().Source; len(f.Addresses) > 0 {
		t.Fatalf("north follows %v without confirmation", f.Addresses)
	}
	if lost := a.members[a.status().Source.Main].lacks(a.ctx, t, w); len(lost) > 0 {
		t.Errorf("north has lost %d rows", len(lost))
	}
	if asked := perform(t)(sdr.Return(south, north)); !strings.Contains(asked, "will be discarded") {
		t.Errorf("the return asked %q; want the text \"will be discarded\"", asked)
	}
	b.reaches(a)
}

// TestStartReplacesADatabase verifies that, once the operator confirms, all members of a cluster
// with its own database become a copy of another cluster.
func TestStartReplacesADatabase(t *testing.T) {
	base := tempDir(t) // removed last
	a, b := newSite(t, "north", 2, nil), newSite(t, "south", 2, nil)
	for name := range b.members {
		b.members[name] = newMember(t, base, name) // a database that differs from the tests' template
	}
	for _, s := range []*site{a, b} {
		s.start("m-1")
		s.primary()
		s.start("m-2")
	}
	b.members[b.primary()].exec(b.ctx, t, "CREATE TABLE south (key text)")
	if x, y := a.status().SystemID, b.status().SystemID; x == y {
		t.Fatalf("both have database %s", x)
	}
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	if asked := perform(t)(sdr.Start(north, south)); !strings.Contains(asked, "All data of south will be replaced") {
		t.Errorf("asked %q; want the text \"All data of south will be replaced\"", asked)
	}
	a.reaches(b)
	for name, m := range b.members {
		if left := m.ask(b.ctx, t, "SELECT count(*)::text FROM pg_class WHERE relname = 'south'"); left != "0" {
			t.Errorf("%s has its old data", name)
		}
	}
}
