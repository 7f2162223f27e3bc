// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package sites_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// perform runs a task and confirms every prompt.
func perform(t *testing.T) func(sdr.Task, error) {
	return func(task sdr.Task, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		r := task.Runner()
		r.Poll = 100 * time.Millisecond
		r.Confirm = func(_ context.Context, question string) (bool, error) { t.Log(question); return true, nil }
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		began := time.Now()
		if err := r.Run(ctx); err != nil {
			t.Fatalf("task %s failed: %v", task.Plan.Name, err)
		}
		t.Logf("%s: %v", task.Plan.Name, time.Since(began).Round(time.Millisecond))
	}
}

// writeAnywhere inserts rows on any server that accepts them until stop is called. stop returns the
// acknowledged rows.
func writeAnywhere(ctx context.Context, sites ...*site) (stop func() []string) {
	ctx, cancel := context.WithCancel(ctx)
	var ended sync.WaitGroup
	var acked []string
	ended.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			for _, s := range sites {
				for _, m := range s.machines {
					row := fmt.Sprintf("%s-%s-%d", s.name, m.Name, i)
					if got, err := m.node.Query("INSERT INTO rows VALUES ('" + row + "') RETURNING key"); err == nil && got == row {
						acked = append(acked, row)
					}
				}
			}
		}
	})
	return func() []string {
		cancel()
		ended.Wait()
		return acked
	}
}

// TestDisasterRecoveryLifecycle covers the life cycle of disaster recovery between two clusters of
// three servers: start, switchover and back, loss of a site, its return, and stop.
func TestDisasterRecoveryLifecycle(t *testing.T) {
	longtest.Skip(t, "starts two clusters of server processes")
	lan := hostlab.New(t, 6)
	if lan == nil {
		return
	}
	a, b := newSites(t, lan, [2]string{"north", "south"})
	a.start("m-1")
	if _, err := a.machines[a.leads(1)].node.Query("CREATE TABLE rows (key text PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	a.start("m-2", "m-3")
	b.start("m-1", "m-2", "m-3")
	a.leads(3)
	b.follows()
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	perform(t)(sdr.Start(north, south))

	stop := writeAnywhere(t.Context(), a, b)
	perform(t)(sdr.Switchover(north, south))
	perform(t)(sdr.Switchover(south, north))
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
		t.Errorf("without the first site: %+v", st)
	}
	perform(t)(sdr.Failover(south, sdr.Lost("north")))
	b.write(b.leads(3), "after the fire")

	if err := a.etcd.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, m := range a.machines {
		m.host.Plug(t)
		a.start(name)
	}
	perform(t)(sdr.Return(south, north))
	a.follows()
	perform(t)(sdr.Stop(south, north))
	if st := sdr.Query(t.Context(), north, south); st.Sites[0].Role != sdr.RoleAlone || st.Sites[0].Writable || st.Primary != "south" {
		t.Errorf("in the end: %+v", st)
	}
}
