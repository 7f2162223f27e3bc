// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// newDual creates two clusters on shared storage.
func newDual(t *testing.T, storage gssdr.Storage, hasCM bool) *fake {
	w := newFake(t)
	w.AddStorage(storage)
	if hasCM {
		w.AddCM()
	}
	return w
}

// confirm imitates an operator who performs the requested action in the array's console.
func (w *fake) confirm(_ context.Context, question string) (bool, error) {
	_, rest, _ := strings.Cut(question, "WAL volume of ")
	site := strings.FieldsFunc(rest, func(r rune) bool { return r == ' ' || r == ',' || r == ')' })
	switch {
	case w.Array == nil || !strings.Contains(question, "storage array's console"):
	case strings.Contains(question, "swap the primary and secondary"):
		for _, h := range w.Hosts {
			if h.Site != site[0] && h.Runs {
				w.t.Errorf("the log of %s becomes read-only, and %s runs", h.Site, h.Name)
			}
		}
		w.Array.From = site[0]
	case strings.Contains(question, "split"):
		w.Array.Copies = false
	case strings.Contains(question, "protected"):
		w.Array.Copies, w.Array.From = true, map[string]string{"north": "south", "south": "north"}[site[0]]
	default:
		w.t.Errorf("unexpected question about the storage array: %s", question)
	}
	return true, nil
}

// TestDualClustersSwapRoles runs through the lifecycle of a dual cluster and checks its state.
func TestDualClustersSwapRoles(t *testing.T) {
	t.Parallel()
	for _, storage := range []gssdr.Storage{gssdr.Dorado, gssdr.Stream} {
		w := newDual(t, storage, true)
		is := func(want ...string) {
			t.Helper()
			north, south := w.sites()
			for i, s := range []*Site{north, south} {
				st, err := s.Look(t.Context())
				if got := fmt.Sprintf("%s of %q, writable %t, open: %v", st.Role, st.Partner, st.Writable, st.Open); err != nil || got != want[i] {
					t.Errorf("%s: %s is %s, %v; want %s", storage, s.Name(), got, err, want[i])
				}
			}
		}
		back := func(n, s *Site) (sdr.Task, error) { return sdr.Switchover(s, n) }
		w.run(start)
		w.clients, w.single = true, true
		is(`primary of "south", writable true, open: []`, `standby of "north", writable false, open: []`)
		w.run(switchover)
		is(`standby of "south", writable false, open: []`, `primary of "north", writable true, open: []`)
		w.run(back)
		is(`primary of "south", writable true, open: []`, `standby of "north", writable false, open: []`)
		if n := w.missing(); n > 0 {
			t.Errorf("%s: %d rows are lost", storage, n)
		}
		w.run(failover)
		is(`superseded of "south", writable false, open: [n1: the server is not running n2: the server is not running]`, `primary of "north", writable true, open: []`)
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
		is(`standby of "south", writable false, open: []`, `primary of "north", writable true, open: []`)
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Stop(s, n) })
		north, south := w.sites()
		if a, err := south.Look(t.Context()); err != nil || a.Role != sdr.RoleAlone || !a.Writable {
			t.Errorf("%s: south is %+v, %v", storage, a, err)
		}
		if b, err := north.Look(t.Context()); err != nil || b.Partner != "" || b.Writable {
			t.Errorf("%s: north is %+v, %v", storage, b, err)
		}
		for name, h := range w.Hosts {
			for file, text := range h.Files {
				if strings.HasPrefix(file, "/run/ddr_cabin") || strings.HasSuffix(file, hbaFile) && strings.Contains(text, "omm") {
					t.Errorf("%s: %s still has %s: %s", storage, name, file, text)
				}
			}
		}
	}
}

// TestDualWithoutTheEndOfTheWAL verifies that the standby site is promoted only if it has replayed
// the last WAL record. Otherwise, the old primary must be restored.
func TestDualWithoutTheEndOfTheWAL(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Stream, false)
	w.run(start)
	before := w.ends()
	main, conf := w.Hosts["s1"].Files, w.Hosts["s1"].Files["/data/"+confFile]
	w.stop = func(_ int, args []string) (bool, bool) {
		if slices.Contains(args, "stop") { // the connection breaks at the last moment
			main["/data/"+confFile] = strings.ReplaceAll(conf, "remotehost=", "remotehost=no")
		}
		return false, false
	}
	r := w.runner(switchover)
	for i, step := range r.Plan.Steps {
		if step.Name == "south: take" {
			for j := range step.Before {
				r.Plan.Steps[i].Before[j].Within = 0 // do not wait, because the check can never pass
			}
		}
	}
	if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "has replayed the WAL up to") {
		t.Fatalf("Run = %v, want an error that says how far the WAL was replayed", err)
	}
	w.stop = nil
	main["/data/"+confFile] = conf
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := w.ends(); got != before {
		t.Errorf("taken back:\n%s", differ(got, before))
	}
}

// TestDualStopsCleanly verifies that a cluster that did not shut down cleanly is started and
// stopped again. If that also fails, the old primary is restored.
func TestDualStopsCleanly(t *testing.T) {
	t.Parallel()
	begin := newDual(t, gssdr.Dorado, true)
	begin.run(start)
	begin.clients, begin.single = true, true
	w := begin.copy(t)
	w.Array.Hasty = stopTries - 1
	w.run(switchover)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost", n)
	}
	w = begin.copy(t)
	w.Array.Hasty = stopTries
	r := w.runner(switchover)
	if err := r.Run(t.Context()); !errors.Is(err, errUncleanShutdown) {
		t.Fatal(err)
	}
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, want := w.ends(), begin.ends(); got != want {
		t.Errorf("taken back:\n%s", differ(got, want))
	}
}

// TestDualFailoverWithADeadMachine verifies that the rest of the old primary site is fenced.
func TestDualFailoverWithADeadMachine(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Dorado, true)
	w.run(start)
	w.clients, w.single = true, true
	dead := w.Hosts["n1"]
	w.gone, dead.Runs, dead.Role, dead.DSS.Serves = "n1", false, "", false
	w.run(failover)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost, and the array had copied them", n)
	}
	if h := w.Hosts["n2"]; h.Runs || !strings.Contains(h.Files[sitesim.InstPath], string(runStandby)) || w.CM["north"].Agent != runStandby.double() {
		t.Errorf("n2 is not fenced: %+v, CM %+v, %s", h.Runs, w.CM["north"], h.Files[sitesim.InstPath])
	}
}

// TestCheckpointIn parses two formats of pg_controldata output: the current format, and the format
// that has a separate section for each instance.
func TestCheckpointIn(t *testing.T) {
	const part = "pg_control data\n\nDatabase cluster state:               %s\nLatest checkpoint location:           %s\nPrior checkpoint location:            0/1\n"
	for text, want := range map[string]string{
		fmt.Sprintf(part, "shut down", "1/3049568"):                                                       "1/3049568",
		fmt.Sprintf(part, "shut down", "1/3049568") + fmt.Sprintf(part, "shut down in recovery", "0/5C8"): "1/3049568",
		fmt.Sprintf(part, "shut down", "0/5C8") + fmt.Sprintf(part, "in production", "1/3049568"):         "not shut down cleanly",
		"failed to init dss device": "no latest checkpoint",
	} {
		end, err := checkpointIn(text)
		if got := fmt.Sprint(end, err); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
