// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// newFake creates two clusters, each with a primary and a standby.
func newFake(t *testing.T) *fake { return inject(t, sitesim.New()) }

// copy returns a copy of the simulated clusters for another run.
func (w *fake) copy(t *testing.T) *fake {
	c := inject(t, w.Clone())
	c.poll, c.clients, c.single, c.acked = w.poll, w.clients, w.single, slices.Clone(w.acked)
	c.Replicate()
	return c
}

// sites returns new Site values for both clusters, as a newly started process would create them.
func (w *fake) sites() (north, south *Site) {
	make := func(name string) *Site {
		c := Config{Name: name, Partner: map[string]string{"north": "south", "south": "north"}[name], HasCM: w.CM != nil, Port: 26000, Exec: w, Patience: 20 * time.Second, Poll: w.poll, Env: []string{"GAUSSHOME=/app", "PGHOST=/run"},
			Login: func(context.Context) (gssdr.Login, error) { return gssdr.NewLogin("dr_user", sitesim.Password) }}
		if w.noLogin {
			c.Login = func(context.Context) (gssdr.Login, error) { return gssdr.Login{}, errors.New("no user was given") }
		}
		if w.Array != nil {
			c.Storage, c.Env = w.Array.Storage, append(c.Env, "DSS_HOME=/dss")
		}
		for _, host := range slices.Sorted(maps.Keys(w.Hosts)) {
			if h := w.Hosts[host]; h.Site == name {
				c.Nodes = append(c.Nodes, Node{Name: h.Name, Host: h.Name, Address: h.Address, Dir: sitesim.DataDir, Cascade: h.Cascade})
			}
		}
		s, err := New(c)
		if err != nil {
			w.t.Fatal(err)
		}
		return s
	}
	return make("north"), make("south")
}

// task creates a task of package sdr on these sites.
type task func(north, south *Site) (sdr.Task, error)

func start(n, s *Site) (sdr.Task, error) { return sdr.Start(n, s) }

func switchover(n, s *Site) (sdr.Task, error) { return sdr.Switchover(n, s) }

func failover(n, s *Site) (sdr.Task, error) { return sdr.Failover(s, n) }

func stop(n, s *Site) (sdr.Task, error) { return sdr.Stop(n, s) }

// runner returns a runner for the task. The runner answers yes to every confirmation prompt.
func (w *fake) runner(do task) *plan.Runner {
	w.t.Helper()
	task, err := do(w.sites())
	if err != nil {
		w.t.Fatal(err)
	}
	r := task.Runner()
	r.Poll, r.Confirm = w.poll, w.confirm
	return r
}

// run runs a task to its end.
func (w *fake) run(do task) {
	w.t.Helper()
	if err := w.runner(do).Run(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// ends describes the final state of the simulated clusters: the servers' roles and their files. It
// omits details that may differ between runs: the save count, which server was the leader, the WAL
// position, the position of a rejected switchover, and the encrypted form of a new login.
func (w *fake) ends() string {
	w.Replicate()
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(w.Hosts)) {
		h := w.Hosts[name]
		fmt.Fprintf(&b, "%s runs=%t %s %s maintained=%t barred=%t %+v\n", name, h.Runs, h.Role, h.Detail, h.Maintained, h.Barred, h.DSS)
		for _, file := range slices.Sorted(maps.Keys(h.Files)) {
			text := h.Files[file]
			if strings.Contains(file, recordDir) || strings.HasPrefix(file, "/app/bin/hadr.key") { // the key files are left in place
				continue
			}
			if file == sitesim.InstPath { // drop the default run mode, which is the same as having no setting
				text = strings.ReplaceAll(strings.ReplaceAll(text, " ", ""), clusterMode+"="+string(runPrimary)+"\n", "")
			}
			fmt.Fprintf(&b, "  %s: %s\n", file, strings.ReplaceAll(text, "\n", "\n    "))
		}
	}
	north, south := w.sites()
	for _, s := range []*Site{north, south} {
		if m := w.CM[s.Name()]; m != nil {
			fmt.Fprintf(&b, "CM of %s: %+v\n", s.Name(), *m)
		}
		r, err := s.load(w.t.Context())
		if err != nil {
			w.t.Fatal(err)
		}
		r.Saved, r.End, r.Term, r.Login, r.Main, r.Refused, r.Store = 0, 0, 0, nil, "", 0, ""
		if w.Array == nil {
			r.Mode = ""
		}
		text, err := json.MarshalIndent(r, "", "  ")
		if err != nil {
			w.t.Fatal(err)
		}
		fmt.Fprintf(&b, "%s %s\n", s.Name(), text)
	}
	return b.String()
}

// differ returns the lines that occur in only one of two texts.
func differ(got, want string) string {
	var b strings.Builder
	for _, x := range [][3]string{{"got  ", got, want}, {"want ", want, got}} {
		for line := range strings.Lines(x[1]) {
			if !strings.Contains("\n"+x[2], "\n"+line) {
				b.WriteString(x[0] + line)
			}
		}
	}
	return b.String()
}

// missing counts the acknowledged rows that the primary lacks.
func (w *fake) missing() (n int) {
	for _, h := range w.Hosts {
		if h.Runs && h.Role == rolePrimary {
			for _, row := range w.acked {
				if !slices.Contains(h.WAL, row) {
					n++
				}
			}
			return n
		}
	}
	return len(w.acked)
}

var everyCommand = flag.Bool("every-command", false, "TestKilledTasksResume and TestFailedTasksAreUndone try each command of a task, not one of so many")

// simulate runs a test on a copy of the fake hosts, with a simulated clock. Lock renewals count as
// commands, so with a real clock a slow machine would number the commands differently.
func (w *fake) simulate(t *testing.T, test func(*testing.T, *fake)) {
	synctest.Test(t, func(t *testing.T) {
		c := w.copy(t)
		c.poll = 100 * time.Millisecond
		test(t, c)
	})
}

// TestKilledTasksResume kills the process before and after each command of each task, and resumes
// in another process. The result must equal that of an uninterrupted run.
func TestKilledTasksResume(t *testing.T) {
	t.Parallel()
	begin := newFake(t)
	related := begin.copy(t)
	related.run(start)
	related.clients, related.single = true, true
	managed := begin.copy(t)
	managed.AddCM()
	managedPair := managed.copy(t)
	managedPair.run(start)
	managedPair.clients, managedPair.single = true, true
	type killed struct {
		name  string
		from  *fake
		do    task
		every int // test only every nth command
		loss  int // rows that may be missing: those written while the old primary is being stopped
	}
	all := []killed{
		{"start", begin, start, 37, 0},
		{"switchover", related, switchover, 7, 0},
		{"failover", related, failover, 7, 1},
		{"stop", related, stop, 11, 0},
		{"start with CM", managed, start, 37, 0},
		{"switchover with CM", managedPair, switchover, 7, 0},
		{"failover with CM", managedPair, failover, 7, 1},
		{"stop with CM", managedPair, stop, 11, 0},
	}
	for _, kind := range []struct {
		storage gssdr.Storage
		hasCM   bool
	}{{gssdr.Dorado, true}, {gssdr.Dorado, false}, {gssdr.Stream, false}} {
		name := fmt.Sprintf(" on shared storage, %s, CM %t", kind.storage, kind.hasCM)
		begin := newDual(t, kind.storage, kind.hasCM)
		pair := begin.copy(t)
		pair.run(start)
		pair.clients, pair.single = true, true
		all = append(all, killed{"start" + name, begin, start, 29, 0}, killed{"switchover" + name, pair, switchover, 7, 0},
			killed{"failover" + name, pair, failover, 7, 1}, killed{"stop" + name, pair, stop, 11, 0})
	}
	for _, x := range all {
		t.Run(x.name, func(t *testing.T) {
			if x.name != "failover" {
				longtest.Skip(t, "repeats the task for each point of failure")
			}
			x.from.simulate(t, func(t *testing.T, from *fake) {
				whole := from.copy(t)
				whole.run(x.do)
				want, commands := whole.ends(), whole.count
				if n := whole.missing(); n > x.loss {
					t.Fatalf("%d rows are lost", n)
				}
				if !longtest.Enabled {
					x.every *= 5
				}
				if *everyCommand {
					x.every = 1
				}
				for at := 1; at <= commands; at += x.every {
					for _, after := range []bool{false, true} {
						w := from.copy(t)
						killed := ""
						w.stop = func(count int, args []string) (bool, bool) {
							if count == at {
								killed = strings.Join(args, " ")
							}
							return count == at && !after, count == at && after
						}
						ctx, cancel := context.WithCancelCause(t.Context())
						w.cancel = cancel
						err := w.runner(x.do).Run(ctx)
						cancel(nil)
						w.dead, w.stop, w.Now = false, nil, w.Now+staleAfter+1
						n, _ := w.sites()
						if p, err := n.Progress().Load(t.Context()); err == nil && p.Ended {
							continue // the task had finished except for releasing its lock
						}
						if killed != "" && err == nil {
							t.Fatalf("killed at command %d (%s), and it says that all is done", at, killed)
						}
						if err := w.runner(x.do).Run(t.Context()); err != nil {
							t.Fatalf("killed at command %d (after: %t, %s): %v", at, after, killed, err)
						}
						if got := w.ends(); got != want {
							t.Fatalf("killed at command %d (after: %t, %s):\n%s", at, after, killed, differ(got, want))
						}
						if n := w.missing(); n > x.loss {
							t.Fatalf("killed at command %d (after: %t, %s): %d rows are lost", at, after, killed, n)
						}
					}
				}
				t.Logf("killed at %d of %d commands", (commands+x.every-1)/x.every, commands)
			})
		})
	}
}

// TestMissingHasCMIsReported verifies that a missing HasCM setting is reported before any server is
// stopped.
func TestMissingHasCMIsReported(t *testing.T) {
	t.Parallel()
	w := newFake(t)
	north, south := w.sites()
	w.AddCM()
	north.c.Patience, south.c.Patience = time.Millisecond, time.Millisecond
	task, err := sdr.Start(north, south)
	if err != nil {
		t.Fatal(err)
	}
	r := task.Runner()
	r.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	if err := r.Run(t.Context()); !errors.Is(err, plan.ErrBefore) || !strings.Contains(err.Error(), "HasCM") {
		t.Errorf("Run = %v, want ErrBefore that names HasCM", err)
	}
}

// TestRelationOfGsSdrIsContinued verifies that a relation that exists only in gs_sdr's files is
// detected, continued and ended. The files left afterwards must match those that the tool would
// leave.
func TestRelationOfGsSdrIsContinued(t *testing.T) {
	t.Parallel()
	w := newFake(t)
	w.AddCM()
	w.run(start)
	const record = `{"remoteClusterConf": {"port": 26000, "shards": [[{"ip": "10.0.0.3", "dataIp": "10.0.0.3"}, {"ip": "10.0.0.4", "dataIp": "10.0.0.4"}]]}, ` +
		`"localClusterConf": {"port": 26000, "shards": [[{"ip": "10.0.0.1", "dataIp": "10.0.0.1"}, {"ip": "10.0.0.2", "dataIp": "10.0.0.2"}]]}}`
	const cabin = "/run/streaming_cabin/"
	for _, h := range w.Hosts {
		if h.Site == "north" && (h.Files[cabin+"cluster_conf_record"] != record || h.Files[cabin+".hadr_cluster_stat"] != "archive") {
			t.Errorf("%s has record %q and state %q, want %q and \"archive\"", h.Name, h.Files[cabin+"cluster_conf_record"], h.Files[cabin+".hadr_cluster_stat"], record)
		}
		maps.DeleteFunc(h.Files, func(name, _ string) bool { return strings.Contains(name, recordDir) })
		h.Files[cabin+".streaming_start_primary.step"] = "7_build_dn_instance_step"
	}
	const toolRule = "host all omm 10.0.0.1/32 trust\n"
	hba := sitesim.DataDir + "/" + hbaFile
	w.Hosts["s1"].Files[hba] += toolRule
	w.clients, w.single, w.noLogin = true, true, true
	w.run(switchover)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost", n)
	}
	if rules := w.Hosts["s1"].Files[hba]; !strings.Contains(rules, toolRule) {
		t.Errorf("the switchover has removed a rule of gs_sdr:\n%s", rules)
	}
	north, south := w.sites()
	st, err := north.Look(t.Context())
	if err != nil || st.Role != sdr.RoleStandby || st.Partner != "south" || w.Hosts["n1"].Files[cabin+".hadr_cluster_stat"] != "recovery" {
		t.Errorf("Look at north = %+v, %v; want a standby of south, with \"recovery\" in its state file", st, err)
	}
	w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Stop(s, n) })
	if st, err = south.Look(t.Context()); err != nil || st.Role != sdr.RoleAlone || !st.Writable {
		t.Errorf("Look at south after Stop = %+v, %v; want a writable site without a partner", st, err)
	}
	for name, h := range w.Hosts {
		for file := range h.Files {
			if strings.HasPrefix(file, cabin) {
				t.Errorf("%s still has %s", name, file)
			}
		}
	}
}

// TestReturnCopiesWhatDiffers verifies that the old primary site rejoins without a full copy.
func TestReturnCopiesWhatDiffers(t *testing.T) {
	t.Parallel()
	w := newFake(t)
	w.run(start)
	w.clients, w.single = true, true
	w.run(failover)
	w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
	for name, h := range w.Hosts {
		if want := map[string]int{"south": 1}[h.Site]; h.Copies != want { // the full copies made by the start task
			t.Errorf("%s was copied %d times, want %d", name, h.Copies, want)
		}
		if strings.Contains(strings.Join(strings.Fields(h.Files["/data/"+hbaFile]), " "), "all omm 10.0.0") {
			t.Errorf("%s: the lines for builds are still there:\n%s", name, h.Files["/data/"+hbaFile])
		}
	}
	north, _ := w.sites()
	if st, err := north.Look(t.Context()); err != nil || st.Role != sdr.RoleStandby || len(st.Open) > 0 {
		t.Errorf("Look at north = %+v, %v; want a standby with no open servers", st, err)
	}
}
