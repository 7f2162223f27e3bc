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

// onManaged runs a test on each kind of CM-managed cluster pair. Each pair has disaster recovery
// set up and receives writes from simulated clients.
func onManaged(t *testing.T, test func(*testing.T, *fake)) {
	for name, build := range map[string]func(*testing.T) *fake{
		"streaming": func(t *testing.T) *fake {
			w := newFake(t)
			w.AddCM()
			return w
		},
		"shared storage": func(t *testing.T) *fake { return newDual(t, gssdr.Dorado, true) },
	} {
		t.Run(name, func(t *testing.T) {
			build(t).simulate(t, func(t *testing.T, w *fake) {
				w.run(start)
				w.clients, w.single = true, true
				test(t, w)
			})
		})
	}
}

// TestFailingCMQuery verifies that a failed "cm_ctl query" is never taken to mean that CM is
// stopped. The task either reports cm_ctl's error or retries, and the failure must not change the
// task's final result.
func TestFailingCMQuery(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, begin *fake) {
		whole := begin.copy(t)
		whole.run(switchover)
		for at := 1; ; at++ {
			w, asked := begin.copy(t), 0
			w.fail = func(args []string) bool {
				if slices.Equal(args, []string{"cm_ctl", "query"}) {
					asked++
				}
				return asked == at
			}
			err := w.runner(switchover).Run(t.Context())
			if asked < at {
				if at == 1 {
					t.Error("CM is never asked")
				}
				return
			}
			if err != nil {
				if !strings.Contains(err.Error(), "cm_ctl query: no space left on device") {
					t.Errorf("query %d has failed: %v", at, err)
				}
				w.run(switchover)
			}
			if got := w.ends(); got != whole.ends() {
				t.Errorf("query %d has failed:\n%s", at, differ(got, whole.ends()))
			}
		}
	})
}

// TestCMWithoutAMajority verifies that a failover stops CM's agents even if cm_ctl finds no
// cm_server. The cluster then looks stopped, but the agents still start servers.
func TestCMWithoutAMajority(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, w *fake) {
		w.CM["north"].Headless = true
		w.run(failover)
		if w.CM["north"].Runs {
			t.Error("CM still runs on the old primary site")
		}
	})
}

// TestFailoverOfCMWithADeadMachine verifies that the rest of the old primary site is fenced,
// whichever machine is lost.
func TestFailoverOfCMWithADeadMachine(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, begin *fake) {
		for _, x := range []struct {
			dead, left string
			headless   bool
		}{{"n1", "n2", false}, {"n1", "n2", true}, {"n2", "n1", false}, {"n2", "n1", true}} {
			w := begin.copy(t)
			dead := w.Hosts[x.dead]
			w.gone, dead.Runs, dead.Role, dead.DSS.Serves, w.CM["north"].Headless = x.dead, false, "", false, x.headless
			w.run(failover)
			if cm := w.CM["north"]; cm.Runs || cm.Agent != "2" || cm.Server != "2" || w.Hosts[x.left].Runs {
				t.Errorf("%+v: not fenced: CM is %+v, and the server runs: %t", x, *cm, w.Hosts[x.left].Runs)
			}
			if role := w.Hosts["s1"].Role; role != rolePrimary {
				t.Errorf("%+v: s1 is %s", x, role)
			}
		}
	})
}

// TestKilledBetweenTwoFiles verifies that if a step writes two files, the second is written even
// after a crash between them.
func TestKilledBetweenTwoFiles(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		name, after string // the process is killed at the command whose text ends with "after"
		tasks       []task
	}{
		{"the tool's files on one node only", "/.ddr_cluster_stat ", []task{start}},
		{"channels are gone, lines of pg_hba.conf are not", "-c cross_cluster_replconninfo2", []task{start, stop}},
	} {
		t.Run(x.name, func(t *testing.T) {
			newDual(t, gssdr.Dorado, true).simulate(t, func(t *testing.T, begin *fake) {
				do := x.tasks[len(x.tasks)-1]
				for _, before := range x.tasks[:len(x.tasks)-1] {
					begin.run(before)
				}
				whole := begin.copy(t)
				var moments []int
				whole.stop = func(count int, args []string) (bool, bool) {
					if strings.HasSuffix(strings.Join(args, " "), x.after) {
						moments = append(moments, count)
					}
					return false, false
				}
				if whole.run(do); len(moments) == 0 {
					t.Fatal("no such command")
				}
				for _, at := range moments {
					w := begin.copy(t)
					w.stop = func(count int, _ []string) (bool, bool) { return false, count == at }
					ctx, cancel := context.WithCancelCause(t.Context())
					w.cancel = cancel
					if err := w.runner(do).Run(ctx); !errors.Is(err, errKilled) {
						t.Fatalf("command %d: %v; want errKilled", at, err)
					}
					w.dead, w.stop, w.Now = false, nil, w.Now+staleAfter+1
					if w.run(do); w.ends() != whole.ends() {
						t.Errorf("killed after command %d:\n%s", at, differ(w.ends(), whole.ends()))
					}
				}
			})
		})
	}
}

// TestCMThatCannotBeStopped verifies that no server is promoted while CM could restart the old
// primary.
func TestCMThatCannotBeStopped(t *testing.T) {
	t.Parallel()
	for _, headless := range []bool{false, true} {
		t.Run(fmt.Sprint("headless=", headless), func(t *testing.T) {
			onManaged(t, func(t *testing.T, w *fake) {
				w.CM["north"].Headless = headless
				w.fail = func(args []string) bool { return args[0] == "cm_ctl" && args[1] == "stop" }
				err := w.runner(switchover).Run(t.Context())
				if err == nil || !strings.Contains(err.Error(), "north: cm_ctl stop did not stop CM: no space left on device") {
					t.Errorf("got %v; want the cause that cm_ctl printed", err)
				}
				if w.Hosts["s1"].Role == rolePrimary {
					t.Error("the other site has taken over")
				}
			})
		})
	}
}

// TestReturnOfAStoppedCM verifies that the old primary site returns although cm_ctl fails there.
func TestReturnOfAStoppedCM(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, w *fake) {
		w.run(failover)
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
		if cm := w.CM["north"]; !cm.Runs || w.Hosts["n1"].Role == rolePrimary {
			t.Errorf("CM is %+v and n1 is %s, want a running standby site", *cm, w.Hosts["n1"].Role)
		}
	})
}

// TestReturnOfAPrimaryWithAVirtualIP covers the address that CM leaves in listen_addresses when the
// primary's machine fails. Without CM, the address is not removed, and the error must name it.
func TestReturnOfAPrimaryWithAVirtualIP(t *testing.T) {
	onKinds(t, siteKinds[:2], func(t *testing.T, w *fake) {
		w.run(failover)
		w.Hosts["n1"].Files["/data/"+confFile] += "listen_addresses = 'localhost,10.0.0.1," + sitesim.VirtualIP + "'\n"
		err := w.runner(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) }).Run(t.Context())
		listens := *settingIn(w.Hosts["n1"].Files["/data/"+confFile], "listen_addresses")
		if w.CM != nil && (err != nil || listens != "localhost,10.0.0.1") {
			t.Errorf("Return = %v with listen_addresses %q, want success without the virtual IP address", err, listens)
		}
		if w.CM == nil && (err == nil || !strings.Contains(err.Error(), "could not create listen socket")) {
			t.Errorf("Return = %v, want the server's reason", err)
		}
	})
}

// TestReturnOfAMachineThatMissedTheFence verifies that CM's files are written again if a machine was
// dead during the failover. Its agent would otherwise run its server as part of a primary site.
func TestReturnOfAMachineThatMissedTheFence(t *testing.T) {
	onKinds(t, siteKinds[1:2], func(t *testing.T, w *fake) {
		w.powerOff("n3")
		w.run(failover)
		w.silent, w.Hosts["n3"].Files["/app/bin/"+stopFile] = nil, ""
		w.CM["north"].Agent = "0" // as in the file of n3
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
		if cm := w.CM["north"]; cm.Agent != "2" {
			t.Errorf("CM is %+v, want agent_backup_open = 2", *cm)
		}
	})
}
