// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// These tests cover behaviour of the real CM, OM and servers on shared storage. See test/cmlab.

// TestDualReturnOfADeadPrimary covers what the machine of a dead primary keeps: the run mode of a
// primary cluster, and CM's virtual IP address in listen_addresses.
func TestDualReturnOfADeadPrimary(t *testing.T) {
	onKinds(t, []siteKind{{gssdr.Stream, true}}, func(t *testing.T, w *fake) {
		dead := w.Hosts["n1"]
		dead.Files["/data/"+confFile] += "listen_addresses = 'localhost,10.0.0.1," + sitesim.VirtualIP + "'\n"
		w.powerOff("n1")
		w.run(failover)
		if dead.DSS.CMAgent != runPrimary.double() {
			t.Fatalf("the dead machine has the run mode %s", dead.DSS.CMAgent)
		}
		w.silent, dead.Files["/app/bin/"+stopFile] = nil, "\n"
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
		if !dead.Runs || dead.DSS.Mode != string(runStandby) {
			t.Errorf("n1 runs: %t, as %s; want a server of a standby cluster", dead.Runs, dead.DSS.Mode)
		}
	})
}

// TestDualDoesNotWaitForCM verifies that a start does not wait for CM to call a standby cluster healthy
// while its main standby rejects logins.
func TestDualDoesNotWaitForCM(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Stream, true)
	if w.run(start); w.Waited == 0 || w.Waited > time.Minute {
		t.Errorf("cm_ctl has waited for %v, want a few seconds", w.Waited)
	}
}

// TestDualDisconnected verifies that a main standby that receives no WAL is reported, although its
// db_state is Normal.
func TestDualDisconnected(t *testing.T) {
	onKinds(t, []siteKind{{gssdr.Stream, true}}, func(t *testing.T, w *fake) {
		w.powerOff("n1", "n2", "n3")
		w.Replicate()
		_, south := w.sites()
		st, err := south.Look(t.Context())
		if err != nil || st.Members[0].State != stateDisconnected || len(st.Open) != 1 {
			t.Errorf("south is %+v, %v; want a disconnected main standby", st, err)
		}
	})
}

// TestDualNodeWithoutACMServer runs tasks on clusters that have a cm_server on only one of their nodes.
func TestDualNodeWithoutACMServer(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Stream, true)
	w.Hosts["n2"].DSS.CMServer, w.Hosts["s2"].DSS.CMServer = "", ""
	w.run(start)
	w.run(switchover)
	w.wantPrimaryIn("south", "after a switchover")
}

// TestDualModeHasNoQuotes verifies that ss_disaster_mode is written in the only form that gs_ddr recognizes.
func TestDualModeHasNoQuotes(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Dorado, true)
	w.run(start)
	for name, h := range w.Hosts {
		if text := h.Files["/data/"+confFile]; !strings.Contains(text, "ss_disaster_mode = dorado\n") {
			t.Errorf("%s has:\n%s\nwant ss_disaster_mode = dorado", name, text)
		}
	}
}

// TestDualPrimaryReplacesRules covers a primary that sends its pg_hba.conf to a standby just before
// the task replaces that file.
func TestDualPrimaryReplacesRules(t *testing.T) {
	t.Parallel()
	w, sent := newDual(t, gssdr.Stream, true), false
	w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
		if file := "/data/" + hbaFile; h == w.Hosts["n2"] && !sent && slices.Contains(args, scripts.ReplaceFile) && args[4] == file {
			h.Files[file], sent = w.Hosts["n1"].Files[file], true
		}
		return plan.Result{}, false
	}
	if w.run(start); !sent {
		t.Error("the standby's file is never replaced")
	}
}
