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
