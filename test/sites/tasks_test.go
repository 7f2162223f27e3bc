// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
	"github.com/gausskit/gausskit/test/fixture"
)

// perform runs a task and confirms every prompt.
func perform(l *fixture.Lab) func(sdr.Task, error) {
	return func(task sdr.Task, err error) {
		l.Helper()
		l.Must(err)
		r := task.Runner()
		r.Poll = 100 * time.Millisecond
		r.Confirm = func(_ context.Context, question string) (bool, error) { l.Log(question); return true, nil }
		began := time.Now()
		if err := l.WithTimeout(r.Run); err != nil {
			l.Fatalf("task %s failed: %v", task.Plan.Name, err)
		}
		l.Logf("%s: %v", task.Plan.Name, time.Since(began).Round(time.Millisecond))
	}
}

// writeAnywhere inserts rows on any server that accepts them until stop is called. stop returns the
// acknowledged rows.
func writeAnywhere(l *fixture.Lab, sites ...*site) (stop func() []string) {
	writers := rowtest.NewGroup(l.Context())
	l.Cleanup(writers.Stop)
	for _, s := range sites {
		for _, m := range s.machines {
			writers.Go(100*time.Millisecond, func(_ context.Context, n int64) error {
				got, err := m.node.Query("INSERT INTO rows VALUES ('" + writers.Key(n) + "') RETURNING key")
				if err == nil && got != writers.Key(n) {
					return fmt.Errorf("the server returned %q", got)
				}
				return err
			})
		}
	}
	return func() []string {
		writers.Stop()
		return writers.Keys()
	}
}

// commits writes a row without waiting for the site's standbys first.
func (s *site) commits(row string) {
	s.Helper()
	st, err := s.admin.Status(s.Context())
	s.Must(err)
	began := time.Now()
	s.write(st.Primary, row)
	s.Logf("the first commit on %s took %v", s.name, time.Since(began).Round(time.Millisecond))
}

// TestDisasterRecoveryLifecycle covers the life cycle of disaster recovery between two clusters of
// three servers: start, switchover and back, loss of a site, its return, stop, and a start in the other direction.
func TestDisasterRecoveryLifecycle(t *testing.T) {
	l := newLab(t, 6)
	if l == nil {
		return
	}
	a, b := newSites(l, l.OpenGauss())
	a.start("m-1")
	if _, err := a.machines[a.leads(1)].node.Query("CREATE TABLE rows (key text PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	a.createData(a.leads(1))
	a.start("m-2", "m-3")
	b.start("m-1", "m-2", "m-3")
	a.leads(3)
	b.follows()
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	perform(l)(sdr.Start(north, south))

	stop := writeAnywhere(l, a, b)
	perform(l)(sdr.Switchover(north, south))
	b.commits("after the switchover")
	perform(l)(sdr.Switchover(south, north))
	a.commits("after the switchover back")
	rows := stop()
	if ours, err := a.machines[a.leads(3)].node.Query("SELECT count(*) FROM rows WHERE key IN ('" + strings.Join(rows, "', '") + "')"); err != nil || len(rows) == 0 || ours != fmt.Sprint(len(rows)) {
		t.Errorf("%s of %d acknowledged rows are there: %v", ours, len(rows), err)
	}
	b.follows()

	for name := range a.machines {
		a.cut(name)
	}
	a.etcd.Stop()
	if st := sdr.Query(t.Context(), north, south); st.Sites[0].Unseen == "" || st.Standby != "south" {
		t.Errorf("status without the first site = %+v, want north unseen and the standby south", st)
	}
	perform(l)(sdr.Failover(south, sdr.Lost("north")))
	b.commits("after the fire")
	b.leads(3)

	l.Must(a.etcd.Restart(t.Context()))
	for name := range a.machines {
		a.start(name)
	}
	perform(l)(sdr.Return(south, north))
	a.follows()
	perform(l)(sdr.Stop(south, north))
	if st := sdr.Query(t.Context(), north, south); st.Sites[0].Role != sdr.RoleAlone || st.Sites[0].Writable || st.Primary != "south" {
		t.Errorf("status after the stop = %+v, want north alone and read-only, and the primary south", st)
	}

	// The former standby site becomes the source. It has revoked the other site's access, and was a primary site before.
	perform(l)(sdr.Failover(north, sdr.Lost("south")))
	a.commits("of the new source")
	perform(l)(sdr.Start(north, south))
	b.follows()
	l.Must(south.CheckAccess(t.Context(), north))
	a.checkData(a.leads(3), b)
}
