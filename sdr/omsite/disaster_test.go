// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// siteKind describes one way to deploy a pair of clusters, for example with or without CM.
type siteKind struct {
	storage gssdr.Storage
	hasCM   bool
}

var siteKinds = []siteKind{{"", false}, {"", true}, {gssdr.Dorado, false}, {gssdr.Dorado, true}, {gssdr.Stream, false}, {gssdr.Stream, true}} // read-only

func (k siteKind) build(t *testing.T) *fake {
	if k.storage != "" {
		return newDual(t, k.storage, k.hasCM)
	}
	w := newFake(t)
	if k.hasCM {
		w.AddCM()
	}
	return w
}

// addThirdNodes gives each site one more standby.
func (w *fake) addThirdNodes(cascade bool) {
	for i, name := range []string{"n3", "s3"} {
		h := w.copy(w.t).Hosts[name[:1]+"2"]
		h.Name, h.Address, h.Cascade = name, fmt.Sprintf("10.0.1.%d", i+1), cascade
		if cascade {
			h.Role = roleCascade
		}
		w.Hosts[name] = h
	}
	w.Replicate()
}

// onKinds runs a test once for each kind of deployment. Each run has two partner sites of three
// machines each, and simulated clients that keep writing.
func onKinds(t *testing.T, kinds []siteKind, test func(*testing.T, *fake)) {
	t.Parallel()
	for _, k := range kinds {
		t.Run(fmt.Sprintf("%+v", k), func(t *testing.T) {
			if k.storage == gssdr.Stream && len(kinds) > 1 {
				longtest.Skip(t, "repeats most of the test for a storage array")
			}
			k.build(t).simulate(t, func(t *testing.T, w *fake) {
				w.addThirdNodes(false)
				w.run(start)
				w.clients, w.single = true, true
				test(t, w)
			})
		})
	}
}

// powerOff makes machines drop all packets.
func (w *fake) powerOff(names ...string) {
	w.silent = map[string]bool{}
	for _, h := range w.Hosts {
		h.DSS.Mute = false // rejected logins are simulated only while the relation is being set up
	}
	for _, name := range names {
		h := w.Hosts[name]
		w.silent[name], h.Runs, h.Role, h.DSS.Serves = true, false, "", false
	}
}

// primaries returns the servers that accept writes.
func (w *fake) primaries() (names []string) {
	for _, h := range append(w.At("north"), w.At("south")...) {
		if h.Writes() {
			names = append(names, h.Name)
		}
	}
	return names
}

func (w *fake) wantPrimaryIn(site, situation string) {
	w.t.Helper()
	if all := w.primaries(); len(all) != 1 || w.Hosts[all[0]].Site != site {
		w.t.Errorf("%s: the primaries are %v, want one in %s", situation, all, site)
	}
}

// wantRefusal runs a task and checks that it fails and leaves the primary of site north running.
func (w *fake) wantRefusal(do task, want string) {
	w.t.Helper()
	if err := w.runner(do).Run(w.t.Context()); err == nil || !strings.Contains(err.Error(), want) {
		w.t.Errorf("got %v, want %q", err, want)
	}
	w.wantPrimaryIn("north", want)
}

func failoverLost(_, south *Site) (sdr.Task, error) { return sdr.Failover(south, sdr.Lost("north")) }

// TestFenceStopsAServerThatRefusesLogins verifies that a server is stopped even if it refuses
// logins, because it still commits for its existing clients.
func TestFenceStopsAServerThatRefusesLogins(t *testing.T) {
	onKinds(t, siteKinds, func(t *testing.T, w *fake) {
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			return plan.Result{Exit: 2, Stderr: []byte("gsql: FATAL:  Too many clients already\n")}, h.Site == "north" && h.Runs && args[0] == "gsql"
		}
		w.run(failover)
		w.wantPrimaryIn("south", "north refuses logins")
	})
}

// TestFailoverWithSilentMachines fails over with an unresponsive machine at one site or at both.
// The timeouts must not add up to more than a minute.
func TestFailoverWithSilentMachines(t *testing.T) {
	onKinds(t, siteKinds, func(t *testing.T, begin *fake) {
		for _, dead := range [][]string{{"n1"}, {"s1"}, {"s3"}, {"n1", "s1"}, {"n2", "s2"}} {
			w := begin.copy(t)
			w.powerOff(dead...)
			if err := w.runner(failover).Run(t.Context()); err != nil {
				t.Errorf("without %v: %v; want no error", dead, err)
			}
			w.wantPrimaryIn("south", fmt.Sprint("without ", dead))
			if w.Waited > time.Minute {
				t.Errorf("without %v: %v of timeouts", dead, w.Waited)
			}
		}
	})
}

// TestTasksThatCannotFinishAreRefused verifies that a task that could not finish is rejected while
// the old primary is still running.
func TestTasksThatCannotFinishAreRefused(t *testing.T) {
	onKinds(t, siteKinds, func(t *testing.T, begin *fake) {
		w := begin.copy(t)
		w.powerOff("s2", "s3")
		w.wantRefusal(failover, "south cannot take over: fewer than half")

		w = begin.copy(t)
		w.powerOff("n2", "n3")
		w.wantRefusal(failover, "north cannot be fenced: fewer than half")

		w = begin.copy(t)
		w.powerOff("s3")
		w.wantRefusal(switchover, "south is not ready: s3: the machine is unreachable")

		if w = begin.copy(t); w.Array == nil {
			for _, h := range w.At("south") {
				h.Runs = false
			}
			w.wantRefusal(failover, "none of its servers responds")
		}
		if w = begin.copy(t); w.CM != nil {
			w.before = func(_ *sitesim.Host, args []string) (plan.Result, bool) {
				return plan.Result{Exit: scripts.NotThere}, slices.Contains(args, "pssh")
			}
			w.wantRefusal(switchover, "pssh is not in the PATH")
		}
	})
}

// TestFailoverToCMWithoutAMajority verifies that a failover is rejected if CM at the standby site
// has no majority, because CM could not start that site again.
func TestFailoverToCMWithoutAMajority(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, w *fake) {
		w.powerOff("s2")
		w.CM["south"].Headless = true
		w.wantRefusal(failover, "1 of 2 machines are not a majority")
	})
}

// TestMachineLostAfterConfirmation covers a machine that becomes unreachable after the operator has
// confirmed a failover. The confirmation did not cover the risk that the server on that machine
// keeps running.
func TestMachineLostAfterConfirmation(t *testing.T) {
	onKinds(t, siteKinds, func(t *testing.T, w *fake) {
		r := w.runner(failover)
		r.Confirm = func(context.Context, string) (bool, error) {
			w.silent = map[string]bool{"n1": true}
			return true, nil
		}
		if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "n1 became unreachable after") {
			t.Fatalf("got %v; want an error with \"n1 became unreachable after\"", err)
		}
		w.powerOff("n1")
		w.run(failover)
		w.wantPrimaryIn("south", "n1 is switched off")
	})
}

// TestConfirmationWarnsOfCM checks for the warning that CM restarts an unfenced site automatically.
func TestConfirmationWarnsOfCM(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, w *fake) {
		r, asked := w.runner(failoverLost), ""
		r.Confirm = func(_ context.Context, question string) (bool, error) { asked = question; return false, nil }
		if err := r.Run(t.Context()); err == nil || !strings.Contains(asked, "$GAUSSHOME/bin/"+stopFile) {
			t.Errorf("asked %q: %v; want a failure after a question about CM's stop file", asked, err)
		}
	})
}

// TestNodeThatCMDoesNotList verifies that the other site is not promoted if CM does not list a
// node, because the run mode of that node is unknown.
func TestNodeThatCMDoesNotList(t *testing.T) {
	onKinds(t, []siteKind{{gssdr.Stream, true}}, func(t *testing.T, w *fake) {
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			return plan.Result{}, h == w.Hosts["n2"] && slices.Contains(args, scripts.OwnParameters) && args[4] == "list"
		}
		if err := w.runner(switchover).Run(t.Context()); err == nil || !strings.Contains(err.Error(), "shows "+doubleMode+" as []") {
			t.Errorf("got %v; want an error about the empty setting", err)
		}
	})
}

// TestCascadeStandbyKeepsItsRole verifies that a cascade standby has the same role after a
// switchover in each direction. For CM, see TestCascadeStandbyUnderCMIsRefused.
func TestCascadeStandbyKeepsItsRole(t *testing.T) {
	t.Parallel()
	for _, k := range siteKinds[:1] {
		k.build(t).simulate(t, func(t *testing.T, w *fake) {
			w.addThirdNodes(true)
			w.run(start)
			w.run(switchover)
			south := w.Hosts["s3"].Role
			w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Switchover(s, n) })
			if north := w.Hosts["n3"].Role; south != roleCascade || north != roleCascade {
				t.Errorf("%+v: s3 was %s, n3 is %s", k, south, north)
			}
			w.powerOff("s2") // the standby that s3 would follow
			w.run(failover)
		})
	}
}

// TestSlowPromotion verifies that gs_ctl runs with the site's timeout, and that the server's role
// determines whether the promotion succeeded.
func TestSlowPromotion(t *testing.T) {
	onKinds(t, siteKinds[:2], func(t *testing.T, w *fake) {
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			if args[0] != "gs_ctl" || (args[1] != "notify" && args[1] != "start") {
				return plan.Result{}, false
			}
			if !strings.HasSuffix(strings.Join(args, " "), " -t 20") {
				t.Errorf("no timeout in %v", args)
			}
			r := h.Control(w.World, args[1:])
			if args[1] == "notify" {
				r.Exit = 1
			}
			return r, true
		}
		w.run(failover)
	})
}

// TestCMRefusesToStart verifies that a failed "cm_ctl start" is retried and that the reason for the
// failure is reported.
func TestCMRefusesToStart(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, begin *fake) {
		for _, refusals := range []int{1, 1 << 30} {
			w, left := begin.copy(t), refusals
			w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
				refuses := args[0] == "cm_ctl" && args[1] == "start" && !w.CM[h.Site].Runs && left > 0
				if refuses {
					left--
				}
				return plan.Result{Exit: 1, Stderr: []byte("cm_ctl: the cluster is being stopped\n")}, refuses
			}
			err := w.runner(switchover).Run(t.Context())
			if (err == nil) != (refusals == 1) || (err != nil && !strings.Contains(err.Error(), "cm_ctl start: cm_ctl: the cluster is being stopped")) {
				t.Errorf("after %d refusals: %v", refusals, err)
			}
		}
	})
}

// TestRefusedPromotionIsRepeated covers a first request that fails, and a pending server that rejects queries.
func TestRefusedPromotionIsRepeated(t *testing.T) {
	onKinds(t, siteKinds[:2], func(t *testing.T, w *fake) {
		requests := 0
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			if slices.Contains(args, "notify") {
				requests++
			}
			asks := slices.Contains(args, "notify") || args[0] == "gsql"
			return plan.Result{Exit: 1, Stderr: []byte("the database system is starting up\n")}, asks && requests == 1
		}
		w.run(switchover)
		if requests != 2 {
			t.Errorf("gs_ctl notify ran %d times, want 2", requests)
		}
	})
}

// TestFilesAreInPlaceBeforeTheStart verifies that the run mode and the maintenance file are written
// before the servers and CM start, because both are read only at startup.
func TestFilesAreInPlaceBeforeTheStart(t *testing.T) {
	onKinds(t, siteKinds[:2], func(t *testing.T, w *fake) {
		const forCM = "/app/bin/" + maintenanceFile
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			if mode := settingIn(h.Files["/data/"+confFile], "stream_cluster_run_mode"); slices.Contains(args, modePending) && *mode != string(runPrimary) {
				t.Errorf("%s is started for its promotion as %s", h.Name, *mode)
			}
			_, has := h.Files[forCM]
			if _, maintained := h.Files["/data/"+maintenanceFile]; args[0] == "cm_ctl" && args[1] == "start" && has != maintained {
				t.Errorf("CM of %s is started with %s: %t, want %t", h.Site, forCM, has, maintained)
			}
			return plan.Result{}, false
		}
		w.run(switchover)
		if strings.Contains(w.ends(), forCM) {
			t.Errorf("%s is left", forCM)
		}
	})
}

// TestReleasedTasksCanBeResumed verifies that the plans' fingerprints have not changed. Progress is
// stored with the fingerprint, so a change would make it impossible to resume tasks that an earlier
// release has started.
func TestReleasedTasksCanBeResumed(t *testing.T) {
	var got []string
	for _, k := range siteKinds {
		for _, do := range []task{start, switchover, failover, failoverLost, stop} {
			got = append(got, k.build(t).runner(do).Plan.Fingerprint()[:4])
		}
	}
	const want = "0513 679d 9161 32d8 bf70 ad3e 7043 f61e 32d8 e70e abe9 0f32 05d1 7715 664a 3120 5ce7 0799 2fad 664a 8735 3a89 2f98 cb96 664a 226a a307 e9ac 0f42 664a"
	if text := strings.Join(got, " "); text != want {
		t.Errorf("got %s; want %v", text, want)
	}
}

// TestFormerPrimaryKeepsNoSlot verifies that a switchover drops the slot that would retain WAL on the
// new standby site.
func TestFormerPrimaryKeepsNoSlot(t *testing.T) {
	onKinds(t, siteKinds[:2], func(t *testing.T, w *fake) {
		before := len(w.Hosts["n1"].Slots)
		w.run(switchover)
		if north, south := w.Hosts["n1"].Slots, w.Hosts["s1"].Slots; before != 1 || len(north) != 0 || len(south) != 1 {
			t.Errorf("n1 had %d slots, and has %v; s1 has %v; want one slot that moves to s1", before, north, south)
		}
	})
}
