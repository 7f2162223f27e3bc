// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package omsite_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
)

// server is a function that runs a SQL statement on one database server.
type server func(statement string) regions.Output

// write writes rows to whichever server accepts them.
func write(t *testing.T, servers []server) *rowtest.Group {
	x := rowtest.NewGroup(t.Context())
	t.Cleanup(x.Stop)
	for _, ask := range servers {
		x.Go(200*time.Millisecond, func(_ context.Context, n int64) error {
			if out := ask(fmt.Sprintf("set statement_timeout = 2000; insert into t values (%d)", n)); out.Exit != 0 {
				return errors.New(out.Text)
			}
			return nil
		})
	}
	return x
}

// countLost stops a writer. It returns the number of acknowledged rows, and how many of them are
// missing on the given server.
func countLost(x *rowtest.Group, ask server) (acked, missing int) {
	x.Stop()
	var rows []int64
	for line := range strings.Lines(ask("select i from t").Text) {
		if n, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64); err == nil {
			rows = append(rows, n)
		}
	}
	return x.Len(), len(rowtest.Absent(x.Rows(), rows))
}

// servers returns the servers of both sites.
func (w *world) servers() (all []server) {
	for _, c := range []*regions.Cluster{w.p, w.s} {
		for _, m := range c.Members {
			all = append(all, func(text string) regions.Output { return c.Ask(m, text) })
		}
	}
	return all
}

// TestFenceOfARealServerThatRefusesLogins fails over from a site whose primary still serves its
// clients, but admits no new ones.
func TestFenceOfARealServerThatRefusesLogins(t *testing.T) {
	if !isReal {
		t.Skip("needs real servers in GAUSSHOME")
	}
	w := newWorld(t)
	if w == nil {
		return // the test has already run in a separate network namespace
	}
	w.run(sdr.Start(w.north, w.south))
	old := w.p.Members[0]
	hba := filepath.Join(old.Dir, "pg_hba.conf")
	rules, err := os.ReadFile(hba)
	if err == nil {
		err = os.WriteFile(hba, append([]byte("local all all reject\n"), rules...), 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.p.Must(old, "gs_ctl", "reload", "-D", old.Dir)
	w.p.Eventually("the primary refuses logins", func() bool { return w.p.Ask(old, "select 1").Exit != 0 })
	if out := w.p.Try(old, "gs_ctl", "status", "-D", old.Dir); out.Exit != 0 {
		t.Fatalf("the primary should still be running: %s", out.Text)
	}

	w.run(sdr.Failover(w.south, w.north))
	for _, m := range w.p.Members {
		if out := w.p.Try(m, "gs_ctl", "status", "-D", m.Dir); !strings.Contains(out.Text, "no server running") {
			t.Errorf("%s of the old site is not stopped: %s", m.Name, out.Text)
		}
	}
	w.s.SQL(w.s.Members[0], "insert into t values (1)")
}

// TestRelationLifecycle runs through the lifecycle of a relation while a client writes.
func TestRelationLifecycle(t *testing.T) {
	if !isReal { // hostlab sets an environment variable
		t.Parallel()
	}
	w := newWorld(t)
	if w == nil {
		return // the test has already run in a separate network namespace
	}
	is := func(want ...string) {
		t.Helper()
		for _, x := range want {
			name, _, _ := strings.Cut(x, " ")
			if got := w.stands(w.site(name)); got != x {
				t.Errorf("\n%s, want\n%s", got, x)
			}
		}
	}
	const primary, standby = `dn_6001 Primary Normal, dn_6002 Standby Normal`, `dn_6001 Main Standby Normal, dn_6002 Cascade Standby Normal`
	is(`north alone of "" writable=true, ` + primary)
	w.apart()
	is(`north primary of "south" writable=true, `+primary, `south standby of "north" writable=false, `+standby)

	x := write(t, w.servers())
	w.run(sdr.Switchover(w.north, w.south))
	is(`south primary of "north" writable=true, `+primary, `north standby of "south" writable=false, `+standby)
	if acked, missing := countLost(x, w.servers()[len(w.p.Members)]); acked == 0 || missing > 0 {
		t.Errorf("a switchover has lost %d of %d rows", missing, acked)
	}
	w.run(sdr.Switchover(w.south, w.north))
	is(`north primary of "south" writable=true, ` + primary)

	for _, m := range w.p.Members {
		w.p.Kill(m)
	}
	w.run(sdr.Failover(w.south, w.north))
	is(`south primary of "north" writable=true, `+primary, `north superseded of "south" writable=false, dn_6001  stopped, dn_6002  stopped; open: dn_6001: the server is not running; dn_6002: the server is not running`)
	w.run(sdr.Return(w.south, w.north))
	is(`north standby of "south" writable=false, ` + standby)

	w.run(sdr.Stop(w.south, w.north))
	is(`south alone of "" writable=true, ` + primary)
	w.s.SQL(w.s.Members[0], "insert into t values (-1)")
	if out := w.p.Ask(w.p.Members[0], "insert into t values (-2)"); out.Exit == 0 {
		t.Error("a site that has left accepts writes")
	}
	if out := w.p.Ask(w.p.Members[0], "select count(*) from t where i = -1"); strings.TrimSpace(out.Text) != "0" {
		t.Errorf("a site that has left still gets what is written: %q", out.Text)
	}
}

// TestSiteThatCannotLeadIsRefused lets the servers show that the refusals are true.
func TestSiteThatCannotLeadIsRefused(t *testing.T) {
	if !isReal {
		t.Skip("needs real servers in GAUSSHOME")
	}
	w := newWorld(t)
	if w == nil {
		return // the test has already run in a separate network namespace
	}
	refused := func(want string) func(sdr.Task, error) {
		return func(task sdr.Task, err error) {
			t.Helper()
			if err := w.runner(func(string) {}, task, err).Run(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
				t.Fatalf("%s = %v, want a refusal with %q", task.Plan.Name, err, want)
			}
		}
	}
	set := func(c *regions.Cluster, setting string) {
		c.Must(c.Members[0], "gs_guc", "reload", "-D", c.Members[0].Dir, "-c", setting)
		name, value, _ := strings.Cut(strings.ReplaceAll(setting, "'", ""), "=")
		c.Eventually(setting, func() bool { return strings.TrimSpace(c.SQL(c.Members[0], "show "+name)) == value })
	}
	primary := w.p.Members[0]
	space := filepath.Join(filepath.Dir(primary.Run), "space") // the server refuses one below its socket directory
	w.p.SQL(primary, "create tablespace outside location '"+space+"'")
	testkit.Must(t, os.Chmod(space, 0o500)) // all hosts share the directory
	refused("the directory of a tablespace of north: " + space)(sdr.Start(w.north, w.south))
	testkit.Must(t, os.Chmod(space, 0o700))
	w.p.SQL(primary, "drop tablespace outside")

	w.run(sdr.Start(w.north, w.south))
	set(w.s, "most_available_sync=off")
	set(w.s, "synchronous_standby_names='absent'")
	refused("0 can confirm")(sdr.Switchover(w.north, w.south))

	set(w.p, "most_available_sync=off")
	w.p.SQL(primary, "insert into t values (1)")
	if st := sdr.Query(t.Context(), w.north, w.south).Sites[0]; st.Blocked != "" {
		t.Errorf("north commits, but its state says: %s", st.Blocked)
	}
	w.p.Kill(w.p.Members[1])
	w.p.Eventually("blocked commits", func() bool { return sdr.Query(t.Context(), w.north, w.south).Sites[0].Blocked != "" })
	done := make(chan regions.Output)
	go func() { done <- w.p.Ask(primary, "insert into t values (2)") }()
	w.p.Eventually("a commit that waits", func() bool {
		return strings.TrimSpace(w.p.SQL(primary, "select count(*) from pg_thread_wait_status where wait_status = 'wait wal sync'")) != "0"
	})
	set(w.p, "most_available_sync=on")
	if out := <-done; out.Exit != 0 {
		t.Errorf("the commit failed after most_available_sync was set: %s", out.Text)
	}
}
