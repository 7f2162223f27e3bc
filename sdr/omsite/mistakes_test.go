// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// wantNoChange runs a task that must be refused, and must leave neither a change nor an unfinished task.
func (w *fake) wantNoChange(do task, want string) {
	w.t.Helper()
	was, r := w.ends(), w.runner(do)
	var failed *plan.StepError
	if err := r.Run(w.t.Context()); !errors.As(err, &failed) || failed.Step != "ready" || !strings.Contains(err.Error(), want) {
		w.t.Errorf("%s = %v, want a refusal in the first step with %q", r.Plan.Name, err, want)
	}
	if now := w.ends(); now != was {
		w.t.Errorf("%s changed the sites:\n%s", r.Plan.Name, differ(now, was))
	}
	north, south := w.sites()
	if left, err := sdr.Unfinished(w.t.Context(), north, south); left != nil || err != nil {
		w.t.Errorf("%s left an unfinished task: %v", r.Plan.Name, err)
	}
}

// TestWrongPasswordIsRefused verifies that the password is checked before any data is replaced.
func TestWrongPasswordIsRefused(t *testing.T) {
	t.Parallel()
	for _, k := range siteKinds[:2] {
		k.build(t).simulate(t, func(t *testing.T, w *fake) {
			w.Password = "Another_12"
			w.wantNoChange(start, "cannot log in as dr_user on n1: Invalid username/password")
		})
	}
}

// TestReplicationUserNeedsNoDatabase verifies that only a rejected account prevents the start.
func TestReplicationUserNeedsNoDatabase(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.before = func(_ *sitesim.Host, args []string) (plan.Result, bool) {
			return plan.Result{Exit: 2, Stderr: []byte(`gsql: FATAL:  permission denied for database "postgres"`)}, strings.Contains(strings.Join(args, " "), "-U dr_user")
		}
		w.run(start)
	})
}

// TestWrongDirectionIsRefused requests the promotion of the site that is already the primary.
func TestWrongDirectionIsRefused(t *testing.T) {
	onKinds(t, siteKinds, func(t *testing.T, w *fake) {
		const want = "south is already the standby site of north"
		w.wantNoChange(func(n, s *Site) (sdr.Task, error) { return sdr.Failover(n, s) }, want)
		w.wantNoChange(func(n, s *Site) (sdr.Task, error) { return sdr.Switchover(s, n) }, want)
	})
}

// TestCascadeStandbyUnderCMIsRefused verifies that no cluster becomes a standby site if CM would then
// restart one of its servers forever.
func TestCascadeStandbyUnderCMIsRefused(t *testing.T) {
	t.Parallel()
	siteKind{hasCM: true}.build(t).simulate(t, func(t *testing.T, w *fake) {
		w.addThirdNodes(true)
		w.wantNoChange(start, "s3 is installed as a cascade standby")
		w.Hosts["s3"].Cascade, w.Hosts["s3"].Role = false, roleStandby
		w.run(start)
		w.wantNoChange(switchover, "n3 is installed as a cascade standby")
	})
}

// TestIncompleteCopyIsRefused verifies that a cluster on shared storage keeps its data if its release cannot copy another.
func TestIncompleteCopyIsRefused(t *testing.T) {
	t.Parallel()
	newDual(t, gssdr.Stream, true).simulate(t, func(t *testing.T, w *fake) {
		w.Release = "6.0.2"
		w.wantNoChange(start, "cannot copy another cluster to shared storage")
		w.Release = "6.0.4"
		w.wantNoChange(start, "cannot copy another cluster to shared storage")
	})
}

// withTablespace gives north a relative tablespace, and each cluster its own node name.
func (w *fake) withTablespace() {
	for _, h := range w.Hosts {
		h.Files["/data/"+confFile] += "pgxc_node_name = 'dn_" + h.Site + "'\n"
		if h.Site == "north" {
			h.Spaces = "dn_north"
		}
	}
}

// TestCopyFindsItsTablespaces verifies that the copies get the node name under which the tablespaces
// are stored, and keep it.
func TestCopyFindsItsTablespaces(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.withTablespace()
		w.Hosts["s2"].Files["/data/"+confFile] += "application_name = 'second'\n"
		w.run(start)
		w.run(stop)
		for name, application := range map[string]string{"s1": "dn_south", "s2": "second"} {
			text := w.Hosts[name].Files["/data/"+confFile]
			if !strings.Contains(text, "pgxc_node_name = 'dn_north'") || !strings.Contains(text, "application_name = '"+application+"'") {
				t.Errorf("%s has\n%swant the node name dn_north and the application name %s", name, text, application)
			}
		}
	})
}

// TestTablespaceUnderAnotherNameIsReported covers a source that is known only by its token.
func TestTablespaceUnderAnotherNameIsReported(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.withTablespace()
		w.Hosts["s1"].Spaces = "dn_north"
		_, south := w.sites()
		const want = "set pgxc_node_name = 'dn_north' on all servers of south"
		if err := (streaming{south}).checkTablespaces(t.Context(), south.nodes()[0]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("checkTablespaces = %v, want %q", err, want)
		}
	})
}

func (w *fake) configure(site, lines string) {
	for _, h := range w.At(site) {
		h.Files["/data/"+confFile] += lines
	}
}

func TestFuturePrimaryMustSatisfyItsSynchronousList(t *testing.T) {
	t.Parallel()
	const strict = "most_available_sync = off\nsynchronous_standby_names = "
	for lines, want := range map[string]string{
		strict + "'ANY 2(*)'\n":                        "needs 2 of the site's own standbys, 1 can confirm",
		strict + "'dn_1'\napplication_name = 'dn_2'\n": "needs 1 of the site's own standbys, 0 can confirm",
		"synchronous_standby_names = ''\n":             "synchronous_standby_names is empty",
	} {
		newFake(t).simulate(t, func(t *testing.T, w *fake) {
			w.configure("south", lines)
			w.run(start)
			w.wantNoChange(switchover, want)
			w.configure("south", strict+"'DN_2'\napplication_name = 'dn_2'\n")
			w.run(switchover)
		})
	}
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.configure("north", "synchronous_standby_names = ''\n")
		w.wantNoChange(start, "synchronous_standby_names is empty")
	})
}

func TestBlockedCommitsAreShown(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.run(start)
		w.configure("north", "most_available_sync = off\n")
		w.configure("south", "most_available_sync = off\nsynchronous_standby_names = 'ANY 2(*)'\n")
		north, south := w.sites()
		if s := sdr.Query(t.Context(), north, south); s.Sites[0].Blocked != "" || !strings.Contains(s.Sites[1].Blocked, "after a promotion") {
			t.Errorf("sites = %+v, want a warning about south only", s.Sites)
		}
		w.Hosts["n2"].Runs = false
		if st := sdr.Query(t.Context(), north, south).Sites[0]; !st.Writable || !strings.Contains(st.Blocked, "commits on n1 are blocked") || !st.Members[1].Stopped {
			t.Errorf("north = %+v, want blocked commits and n2 stopped", st)
		}
		w.configure("north", "synchronous_commit = local\n")
		if st := sdr.Query(t.Context(), north, south).Sites[0]; st.Blocked != "" || !strings.Contains(strings.Join(st.Open, "; "), "n1 sends no WAL to south") {
			t.Errorf("north = %+v, want commits that do not reach south", st)
		}
	})
}

func TestTablespaceDirectoriesAreCheckedBeforeTheConsent(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		w.before = func(h *sitesim.Host, args []string) (plan.Result, bool) {
			switch {
			case slices.Contains(args, scripts.ListLocations), slices.Contains(args, scripts.ListUnwritable) && h.Name == "s2":
				return plan.Result{Stdout: []byte("/srv/ts\n")}, true
			}
			return plan.Result{}, slices.Contains(args, scripts.ListUnwritable)
		}
		w.wantNoChange(start, "s2 of south cannot create or write to the directory of a tablespace of north: /srv/ts")
	})
}

func TestFailedBuildNamesItsCause(t *testing.T) {
	t.Parallel()
	newFake(t).simulate(t, func(t *testing.T, w *fake) {
		const cause = `could not create directory "/srv/ts": Permission denied`
		w.before = func(_ *sitesim.Host, args []string) (plan.Result, bool) {
			if slices.Contains(args, scripts.EndJob) {
				return plan.Result{Stdout: []byte(cause + "\nauto build failed(/data).\n")}, true
			}
			return plan.Result{Stdout: []byte("1")}, slices.Contains(args, scripts.AskJob)
		}
		if err := w.runner(start).Run(t.Context()); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("start = %v, want %q", err, cause)
		}
	})
}
