// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package omsite_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
)

const password = "Secret_12"

// pause is the interval between two checks of the servers.
func pause() time.Duration {
	if isReal {
		return 500 * time.Millisecond
	}
	return 20 * time.Millisecond
}

// site returns an omsite.Site for a test cluster.
func site(t *testing.T, c *regions.Cluster, exec plan.Executor) *omsite.Site {
	t.Helper()
	cfg := omsite.Config{Name: c.Name, Port: c.Port, Parallel: len(c.Members), Exec: exec, Patience: 4 * time.Minute, Poll: pause(),
		Login: func(context.Context) (gssdr.Login, error) { return gssdr.NewLogin("dr_user", password) }}
	for _, m := range c.Members {
		cfg.Nodes = append(cfg.Nodes, omsite.Node{Name: m.Name, Host: m.Name, Address: m.Address, Dir: m.Dir, Env: m.Env()})
	}
	s, err := omsite.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// world holds two clusters and the means to run tasks on them.
type world struct {
	t     *testing.T
	p, s  *regions.Cluster
	north *omsite.Site
	south *omsite.Site
}

func newWorld(t *testing.T) *world {
	t.Helper()
	hosts := []regions.Host{{Address: "127.0.0.11"}, {Address: "127.0.0.12"}, {Address: "127.0.0.13"}, {Address: "127.0.0.14"}}
	if isReal {
		// Use separate hosts. Otherwise, the servers would see all connections as coming from 127.0.0.1
		// and trust them.
		lan := hostlab.New(t, len(hosts))
		if lan == nil {
			return nil
		}
		for i, h := range lan.Hosts {
			hosts[i] = regions.Host{Address: h.Addr, Enter: h.Enter()}
		}
	}
	w := &world{t: t, p: regions.On(t, home, "north", hosts[:2]...), s: regions.On(t, home, "south", hosts[2:]...)}
	w.p.Start()
	w.s.Start()
	w.p.SQL(w.p.Members[0], "create user dr_user with replication password '"+password+"'; create table t(i int primary key)")
	w.north, w.south = site(t, w.p, hostsOf(w.p)), site(t, w.s, hostsOf(w.s))
	return w
}

// there is an executor that runs programs on the hosts of a cluster's members.
type there map[string]string

func hostsOf(c *regions.Cluster) plan.Executor {
	all := there{}
	for _, m := range c.Members {
		all[m.Name] = m.Enter
	}
	return all
}

// Run implements [plan.Executor].
func (e there) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	c.Args = slices.Concat(strings.Fields(e[host]), c.Args)
	return plan.Local{AnyHost: true}.Run(ctx, host, c)
}

// run runs a task and answers yes to every confirmation prompt.
func (w *world) run(task sdr.Task, err error) {
	w.t.Helper()
	w.ask(func(string) {}, task, err)
}

// apart starts the relation with a separate program for each site. Each program can reach only its
// own site. The main standby then fetches the keys with gs_ctl.
func (w *world) apart() {
	w.t.Helper()
	token := func(s sdr.Site) sdr.Token {
		st, err := s.Look(w.t.Context())
		if err != nil {
			w.t.Fatal(err)
		}
		return sdr.Token{State: st, By: "ann"}
	}
	asked := false
	task, err := sdr.Start(w.north, token(w.south))
	w.ask(func(question string) {
		if strings.Contains(question, "started to follow") {
			asked = true
			w.run(sdr.Start(token(w.north), w.south))
		}
	}, task, err)
	if !asked {
		w.t.Error("north's program did not wait for south's")
	}
}

// ask is like run, but calls the given function before it answers each confirmation prompt.
func (w *world) ask(first func(question string), task sdr.Task, err error) {
	w.t.Helper()
	if err := w.runner(first, task, err).Run(w.t.Context()); err != nil {
		w.t.Fatalf("task %s failed: %v", task.Plan.Name, err)
	}
}

func (w *world) runner(first func(question string), task sdr.Task, err error) *plan.Runner {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	r, began := task.Runner(), time.Now()
	r.Poll, r.Confirm = pause(), func(_ context.Context, question string) (bool, error) {
		first(question)
		return true, nil
	}
	r.Report = func(e plan.Event) {
		if e.Kind != plan.EventProgress {
			w.t.Logf("%5dms %s: %s %s", time.Since(began).Milliseconds(), e.Step, e.Kind, e.Text)
		}
	}
	return r
}

// abort interrupts a task after a given step, and undoes it.
func (w *world) abort(step string, task sdr.Task, err error) {
	w.t.Helper()
	r := w.runner(func(string) {}, task, err)
	ctx, stop := context.WithCancel(w.t.Context())
	defer stop()
	tell := r.Report
	r.Report = func(e plan.Event) {
		if tell(e); e.Step == step && e.Kind == plan.EventDone {
			stop()
		}
	}
	if err := r.Run(ctx); ctx.Err() == nil {
		w.t.Fatalf("%s has no step %s: %v", task.Plan.Name, step, err)
	}
	if err := r.Undo(w.t.Context()); err != nil {
		w.t.Fatalf("take back %s: %v", task.Plan.Name, err)
	}
}

// stands describes a site's state in one line.
func (w *world) stands(s sdr.Site) string {
	w.t.Helper()
	st, err := s.Look(w.t.Context())
	if err != nil {
		return err.Error()
	}
	text := fmt.Sprintf("%s %s of %q writable=%t", st.Cluster, st.Role, st.Partner, st.Writable)
	for _, m := range st.Members {
		text += fmt.Sprintf(", %s %s %s", m.Name, m.Role, m.State)
	}
	if len(st.Open) > 0 {
		text += "; open: " + strings.Join(st.Open, "; ")
	}
	return text
}

func (w *world) site(name string) sdr.Site {
	if name == w.north.Name() {
		return w.north
	}
	return w.south
}
