// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// tooMany exceeds the number of crash points in any task.
const tooMany = 200

// job is a task with its initial and final state.
type job struct {
	name  string
	begin func(testing.TB) *world
	make  func(p *process) (sdr.Task, error)
	end   string // the sites' state after a successful run
	// undone lists the acceptable states after an undo, in addition to the initial state. An undo
	// cannot always reach the initial state, because replaced data cannot be restored and a finished
	// task is not undone.
	undone string
}

func jobs() []job {
	lost := func(t testing.TB) *world {
		w := related(t)
		w.clusters["north"].lost = true
		return w
	}
	returned := func(t testing.TB) *world {
		w := related(t)
		w.risk = true // the operator accepted the risk during the failover
		s := w.clusters["south"]
		s.role, s.open, s.seized = sdr.RolePrimary, true, true
		return w
	}
	return []job{
		{"start", newWorld, func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Start(n, s) },
			"north: primary writable\nsouth: standby of north's", "north: alone writable\nsouth: alone of north's\nnorth: alone writable\nsouth: alone of 's\nnorth: alone writable\nsouth: alone of south's"},
		{"switchover", related, func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Switchover(n, s) },
			"north: standby of north's\nsouth: primary writable", ""},
		{"failover", related, func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Failover(s, n) },
			"north: yielded of north's\nsouth: primary writable", ""},
		{"failover without the other", lost, func(p *process) (sdr.Task, error) {
			_, s := p.sites()
			return sdr.Failover(s, sdr.Lost("north"))
		}, "north: primary writable\nsouth: primary writable", ""},
		{"return", returned, func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Return(s, n) },
			"north: standby of north's\nsouth: primary writable", "north: alone of north's\nsouth: primary writable\nnorth: alone of 's\nsouth: primary writable"},
		{"stop", related, func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Stop(n, s) },
			"north: alone writable\nsouth: alone of north's", ""},
	}
}

// now describes the current state of the sites.
func (w *world) now() string {
	var lines []string
	for _, name := range []string{"north", "south"} {
		c := w.clusters[name]
		line := name + ": " + string(c.role) + " of " + c.db + "'s"
		if c.open {
			line = name + ": " + string(c.role) + " writable"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func (j job) runner(t testing.TB, p *process) *plan.Runner {
	t.Helper()
	task, err := j.make(p)
	if err != nil {
		t.Fatal(err)
	}
	r := task.Runner()
	r.Poll = time.Nanosecond
	r.Confirm = func(_ context.Context, question string) (bool, error) {
		p.risk = p.risk || strings.Contains(question, "two databases")
		return true, nil
	}
	return r
}

// TestKilledTasksResume kills the program before, during and after each step, and before and after
// each save. Another program resumes and reaches the same result.
func TestKilledTasksResume(t *testing.T) {
	for _, j := range jobs() {
		t.Run(j.name, func(t *testing.T) {
			at := 1
			for ; at < tooMany; at++ {
				w := j.begin(t)
				err := j.runner(t, &process{world: w, killAt: at}).Run(t.Context())
				if err == nil {
					break
				}
				if !errors.Is(err, errKilled) {
					t.Fatalf("killed at %d: %v; want errKilled", at, err)
				}
				if err := j.runner(t, &process{world: w}).Run(t.Context()); err != nil {
					t.Fatalf("killed at %d, and went on: %v\n%s", at, err, w.now())
				}
				if w.now() != j.end {
					t.Errorf("killed at %d: the end is\n%s\nwant\n%s", at, w.now(), j.end)
				}
			}
			if at < 8 {
				t.Errorf("killed at %d moments only", at)
			}
			t.Logf("killed at %d moments", at-1)
		})
	}
}

// TestUndoOfTasks interrupts a task at each possible point, by killing the program or making all its
// actions fail, and then undoes the task. Either both sites return to their original state, or one
// site has taken over and the task can be resumed.
func TestUndoOfTasks(t *testing.T) {
	for _, j := range jobs() {
		t.Run(j.name, func(t *testing.T) {
			for _, fails := range []bool{false, true} {
				backs, forwards := 0, 0
				for at := 1; at < tooMany; at++ {
					w := j.begin(t)
					before, p := w.now(), &process{world: w, killAt: at}
					if fails {
						p.killAt, p.failAt = 0, at
					}
					if err := j.runner(t, p).Run(t.Context()); err == nil {
						break
					}
					err := j.runner(t, &process{world: w}).Undo(t.Context())
					switch {
					case errors.Is(err, sdr.ErrTaken):
						forwards++
						if err := j.runner(t, &process{world: w}).Run(t.Context()); err != nil || w.now() != j.end {
							t.Errorf("at %d (fails: %v), and went on after all: %v\n%s", at, fails, err, w.now())
						}
					case err != nil:
						t.Errorf("at %d (fails: %v): %v", at, fails, err)
					case w.now() != before && w.now() != j.end && !strings.Contains(j.undone, w.now()):
						t.Errorf("at %d (fails: %v): it was\n%s\nand is\n%s", at, fails, before, w.now())
					default:
						backs++
					}
				}
				if backs == 0 {
					t.Errorf("fails: %v: never taken back", fails)
				}
				t.Logf("fails: %v: %d ways back, %d could only go on", fails, backs, forwards)
			}
		})
	}
}

// TestNothingIsLostBySwitchover verifies that every acknowledged row exists afterwards.
func TestNothingIsLostBySwitchover(t *testing.T) {
	w := related(t)
	j := jobs()[1]
	if err := j.runner(t, &process{world: w}).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	for row := 1; row <= w.rows; row++ {
		if !slices.Contains(w.clusters["south"].rows, row) {
			t.Errorf("row %d is lost", row)
		}
	}
	if w.rows < 3 {
		t.Errorf("%d rows only", w.rows)
	}
}

// TestStandbySiteCannotTakeOver verifies that the primary site keeps running if the standby site
// cannot be promoted.
func TestStandbySiteCannotTakeOver(t *testing.T) {
	for name, make := range map[string]func(n, s sdr.Site) (sdr.Task, error){
		"switchover": func(n, s sdr.Site) (sdr.Task, error) { return sdr.Switchover(n, s) },
		"failover":   func(n, s sdr.Site) (sdr.Task, error) { return sdr.Failover(s, n) },
	} {
		w := related(t)
		w.clusters["south"].unfit = "s1: max_connections 40 is below the 120 that its log needs"
		j := job{make: func(p *process) (sdr.Task, error) { n, s := p.sites(); return make(n, s) }}
		err := j.runner(t, &process{world: w}).Run(t.Context())
		if err == nil || !strings.Contains(err.Error(), "south cannot take over: s1: max_connections") || !w.clusters["north"].open {
			t.Errorf("%s: Run = %v with sites %s; want a rejection for max_connections, and north still open", name, err, w)
		}
	}
}

func TestSwitchoverFromASiteWithoutAPrimary(t *testing.T) {
	w := related(t)
	w.clusters["north"].open = false
	j := job{make: func(p *process) (sdr.Task, error) { return sdr.Switchover(p.sites()) }}
	if err := j.runner(t, &process{world: w}).Run(t.Context()); err == nil || !strings.Contains(err.Error(), "no server of north accepts writes") {
		t.Errorf("Run = %v with sites %s; want a rejection that names the cause", err, w)
	}
}

// TestASiteIsLostInATask makes one site unreachable during a task. The other site continues if that
// is safe and waits otherwise, and a failover is possible at any point. The roles are consistent
// when the lost site returns.
func TestASiteIsLostInATask(t *testing.T) {
	j := jobs()[1]
	finished := 0
	for at := 1; at < tooMany; at++ {
		w := related(t)
		if j.runner(t, &process{world: w, killAt: at}).Run(t.Context()) == nil {
			break
		}
		north := w.clusters["north"]
		north.lost = true
		err := j.runner(t, &process{world: w}).Run(t.Context())
		if err != nil && !errors.Is(err, sdr.ErrUnseen) {
			t.Errorf("at %d: %v; want nil or ErrUnseen", at, err)
		}
		if w.clusters["south"].open && north.open {
			t.Fatalf("at %d: two databases: %s", at, w)
		}
		back := job{make: func(p *process) (sdr.Task, error) { n, s := p.sites(); return sdr.Return(s, n) }}
		if w.clusters["south"].open {
			finished++
			back = j // south has already taken over, so resume the original task
		} else {
			over := job{make: func(p *process) (sdr.Task, error) { _, s := p.sites(); return sdr.Failover(s, sdr.Lost("north")) }}
			if err := over.runner(t, &process{world: w}).Run(t.Context()); err != nil || !w.clusters["south"].open {
				t.Errorf("at %d: failover: %v", at, err)
			}
		}
		north.lost, w.risk = false, true
		if err := back.runner(t, &process{world: w}).Run(t.Context()); err != nil || w.now() != j.end {
			t.Errorf("at %d: when it was back: %v\n%s", at, err, w.now())
		}
	}
	if finished == 0 {
		t.Error("the standby site never took over alone")
	}
}

// TestOneTaskAtATime verifies that two programs cannot work on the same sites, and a new task
// cannot start while another is unfinished.
func TestOneTaskAtATime(t *testing.T) {
	w := related(t)
	j := jobs()[1]
	p := &process{world: w}
	r := j.runner(t, p)
	unlock, err := r.Store.Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := j.runner(t, &process{world: w}).Run(t.Context()); !errors.Is(err, plan.ErrBusy) {
		t.Errorf("a second program: %v; want ErrBusy", err)
	}
	if err := unlock(); err != nil {
		t.Fatal(err)
	}
	if err := j.runner(t, &process{world: w, killAt: 6}).Run(t.Context()); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	n, s := p.sites()
	stop, err := sdr.Stop(n, s)
	if err != nil {
		t.Fatal(err)
	}
	if err := stop.Runner().Run(t.Context()); !errors.Is(err, plan.ErrOtherPlan) {
		t.Errorf("another task: %v; want ErrOtherPlan", err)
	}
	rest, err := sdr.Unfinished(t.Context(), s, n)
	if err != nil || rest == nil || !strings.HasPrefix(rest.Plan.Name, "switchover from north") {
		t.Fatalf("unfinished: %+v, %v; want the switchover from north", rest, err)
	}
	if st := sdr.Query(t.Context(), n, s); st.Task == nil || st.Task.Of != len(rest.Plan.Steps) || st.Task.Done == 0 {
		t.Errorf("status: %+v; want a task in progress, with all steps of the plan", st.Task)
	}
	if err := rest.Runner().Run(t.Context()); err != nil || w.now() != j.end {
		t.Errorf("went on: %v\n%s", err, w.now())
	}
	if rest, err = sdr.Unfinished(t.Context(), s, n); err != nil || rest != nil {
		t.Errorf("after the end: %+v, %v", rest, err)
	}
	if err := stop.Runner().Run(t.Context()); err == nil {
		t.Log("the stop of a relation that has turned round is the caller's business")
	}
}

// TestDeclinedRiskChangesNothing verifies that nothing changes without confirmation.
func TestDeclinedRiskChangesNothing(t *testing.T) {
	for _, j := range jobs() {
		w := j.begin(t)
		before, asked := w.now(), false
		r := j.runner(t, &process{world: w})
		r.Confirm = func(context.Context, string) (bool, error) { asked = true; return false, nil }
		if err := r.Run(t.Context()); asked && (!errors.Is(err, plan.ErrRefused) || w.now() != before) {
			t.Errorf("%s: Run after a declined risk = %v, want ErrRefused and no change; the sites are\n%s", j.name, err, w.now())
		}
		if asks := j.name != "switchover" && j.name != "stop"; asked != asks {
			t.Errorf("%s: asked: %v; want %t", j.name, asked, asks)
		}
	}
}

// admitting is a site whose only server admits the given hosts.
type admitting struct {
	sdr.Site
	host, admits string
}

func (a admitting) Look(ctx context.Context) (sdr.State, error) {
	st, err := a.Site.Look(ctx)
	st.Members = []sdr.Member{{Name: "m1", Address: a.host + ":5432", Seen: true, Admits: a.admits}}
	return st, err
}

// TestSiteThatIsNotAdmitted verifies that a task is rejected, before it prompts the operator or
// changes anything, if one site does not allow replication connections from the other.
func TestSiteThatIsNotAdmitted(t *testing.T) {
	for name, tt := range map[string]struct {
		world        *world
		task         func(a, b sdr.Site) (sdr.Task, error)
		north, south string
		want         string
	}{
		"start":      {newWorld(t), sdr.Start, "10.1.0.1", "10.1.0.1 10.2.0.1", "add 10.2.0.1:5432 to replication.otherCluster in the member files of north"},
		"switchover": {related(t), sdr.Switchover, "10.1.0.1 10.2.0.1", "10.2.0.1", "add 10.1.0.1:5432 to replication.otherCluster in the member files of south"},
	} {
		p := &process{world: tt.world}
		task, err := tt.task(admitting{site{p, "north"}, "10.1.0.1", tt.north}, admitting{site{p, "south"}, "10.2.0.1", tt.south})
		if err == nil {
			err = task.Runner().Run(t.Context())
		}
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: error = %v, want one with %q", name, err, tt.want)
		}
	}
}
