// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	calm      = 500 * time.Millisecond // how long the writer runs undisturbed before each step
	pauseFor  = 2 * time.Second        // how long the paused cluster is left alone
	stopLimit = time.Minute            // timeout for a member's clean shutdown
)

// step is one step of the demonstration.
type step struct {
	name  string
	limit time.Duration // maximum write gap, from Config.Bound; 0 for none
	do    func(ctx context.Context) error
	// fromNow measures the write gap from the start of the step, instead of from the last
	// acknowledged write.
	fromNow bool
	// still is true if writes are not possible at the end of the step.
	still bool
	// goesOn means that writes must continue without a failover.
	goesOn bool
	// founds means that the step creates and copies a database.
	founds bool
	// over is true if the writing client has also stopped.
	over bool
}

// walker runs the steps.
type walker struct {
	*stage
	result *result
	down   ha.MemberID // the member that has crashed
	pairs  int         // how often two members have been writable at once
	acking int         // rows acknowledged by a former primary, counted so far
}

// walk runs all steps and fills in the result.
func walk(s *stage, r *result) error {
	w := &walker{stage: s, result: r}
	steps := w.steps()
	for i, st := range steps {
		s.t.say(kindStep, "%d/%d %s", i+1, len(steps), st.name)
		if err := w.step(st); err != nil {
			if s.ctx.Err() != nil {
				err = context.Cause(s.ctx) // report the underlying cause
			}
			return fmt.Errorf("%s: %w%s", st.name, err, w.problems())
		}
	}
	return nil
}

// problems returns the problems that the members report.
func (w *walker) problems() string {
	text := ""
	for _, m := range w.cluster.Status.Get().Members {
		if p := m.Status.Problem; p != "" {
			text += fmt.Sprintf("; %s: %s", m.Name, p)
		}
	}
	return text
}

func (w *walker) steps() []step {
	b := w.result.Bound
	steps := []step{
		{name: "a primary is elected", do: w.elect, fromNow: true, founds: true},
		{name: "planned switchover", do: w.switchover, limit: b.Switchover.Total()},
	}
	if w.opts.settings.Durability.Quorum {
		steps = append(steps,
			step{name: "SIGSTOP of the primary's manager", do: w.freezeManager, goesOn: true},
			step{name: fmt.Sprintf("etcd is stopped for %v", etcdAway(w.opts.settings)), do: w.stopEtcd, goesOn: true})
	}
	return append(steps, []step{
		{name: "kill -9 of the primary's server", do: w.killServer, limit: b.ServerCrash.Total()},
		{name: "kill -9 of the primary's server and manager", do: w.crash, limit: b.NodeCrash.Total()},
		{name: "the old primary comes back as a standby", do: w.comeBack},
		{name: "pause: the server is killed, no failover", do: w.pause, still: true},
		{name: "resume", do: w.resume, limit: b.ServerCrash.Total(), fromNow: true},
		{name: "all members hold the same rows", do: w.compare, still: true, over: true},
	}...)
}

// step runs one step, waits for the cluster to settle, and checks the outcome.
func (w *walker) step(st step) (err error) {
	ctx, end := w.watchStep(st.founds)
	defer func() {
		if why := context.Cause(ctx); why != nil && err != nil {
			err = fmt.Errorf("%w: %w", why, err)
		}
		end()
	}()
	if st.fromNow {
		w.writer.Gaps.MarkAt(w.t.now())
	} else {
		w.writer.Gaps.Mark()
	}
	before := w.watcher.Runs()
	if err := st.do(ctx); err != nil {
		return err
	}
	if !st.still {
		if err := w.writer.AwaitWrite(ctx); err != nil {
			return err
		}
		if err := w.settle(ctx); err != nil {
			return err
		}
		testbed.Wait(ctx, calm)
	}
	if err := w.check(ctx, st); err != nil || !st.goesOn {
		return err
	}
	return w.unmoved(before)
}

// check measures the step and verifies that all acknowledged rows are present.
func (w *walker) check(ctx context.Context, st step) error {
	o := outcome{Event: st.name, Limit: st.limit}
	if !st.over {
		o.Gap, o.Acknowledged = w.writer.Gaps.Measured(w.t.now())
	}
	if !st.still {
		acked := w.ledger.Snapshot()
		rows, err := w.rows(ctx)
		if err != nil {
			return fmt.Errorf("cannot read the rows of the primary: %w", err)
		}
		o.Lost = len(w.ledger.Compare(acked, rows))
	}
	pairs, acking := len(w.watcher.Overlaps()), len(testbed.BehindBacks(w.ledger.Snapshot()))
	o.Writable, o.Acking = pairs-w.pairs, acking-w.acking
	w.result.Asked = w.watcher.Asked()
	w.pairs = pairs
	w.acking = acking
	w.result.add(o)
	w.t.say(kindCheck, "writes were blocked for %s; %d acknowledged, %d lost; two members writable %d times, two that acknowledge %d times",
		gap(o.Gap), o.Acknowledged, o.Lost, o.Writable, o.Acking)
	return nil
}

// rows reads the primary's rows. It retries, because on a busy machine a connection may take longer
// than an application would wait.
func (w *walker) rows(ctx context.Context) ([]int64, error) {
	for {
		rows, err := w.client.Rows(ctx)
		if err == nil || ctx.Err() != nil {
			return rows, err
		}
		testbed.Wait(ctx, retryPause)
	}
}

// settle waits until every running member has its expected role.
func (w *walker) settle(ctx context.Context) error {
	if w.down != "" {
		return w.cluster.Settle(ctx, w.down)
	}
	return w.cluster.Settle(ctx)
}

// primary returns the member that is primary now.
func (w *walker) primary(ctx context.Context) (testbed.Member, ha.ClusterStatus, error) {
	st, err := w.cluster.Admin.AwaitPrimary(ctx)
	if err != nil {
		return nil, st, err
	}
	m := w.cluster.Member(st.Primary)
	if m == nil {
		return nil, st, fmt.Errorf("primary %s is not a member", st.Primary)
	}
	return m, st, nil
}

// changes runs an action and then waits until a different or restarted server accepts writes.
func (w *walker) changes(ctx context.Context, do func() error) error {
	before := w.watcher.Runs()
	if err := do(); err != nil {
		return err
	}
	if err := w.watcher.AwaitNew(ctx, before); err != nil {
		return fmt.Errorf("wait for a new primary: %w", err)
	}
	return nil
}

func (w *walker) elect(ctx context.Context) error {
	for _, m := range w.cluster.Members {
		if err := m.Start(ctx); err != nil {
			return err
		}
	}
	_, st, err := w.primary(ctx)
	if err != nil {
		return err
	}
	w.t.say(kindNote, "%s is primary in term %d", st.Primary, st.Term)
	if err := w.cluster.Prepare(ctx); err != nil {
		return err
	}
	w.writeLoyally()
	return nil
}

// switchover requests a plan, prints it and applies it.
func (w *walker) switchover(ctx context.Context) error {
	_, st, err := w.primary(ctx)
	if err != nil {
		return err
	}
	target := memberNames()[0]
	if target == st.Primary {
		target = memberNames()[1]
	}
	return w.changes(ctx, func() error {
		for {
			plan, err := w.cluster.Admin.Plan(ctx, ha.Order{Kind: ha.OrderSwitchover, To: target, Reason: "quickstart"})
			if err != nil {
				return err
			}
			w.t.say(kindOrder, "switch over from %s to %s; the plan:", st.Primary, target)
			for _, line := range plan.Steps {
				w.t.say(kindOrder, "  %s", line)
			}
			answer, err := w.cluster.Admin.Apply(ctx, plan)
			if errors.Is(err, ha.ErrPlanStale) {
				continue // the cluster changed in the meantime; plan again
			}
			if err != nil {
				return err
			}
			w.t.say(kindOrder, "%s: %s is primary in term %d", answer.Code, answer.Primary, answer.Term)
			return nil
		}
	})
}

func (w *walker) killServer(ctx context.Context) error {
	m, _, err := w.primary(ctx)
	if err != nil {
		return err
	}
	return w.changes(ctx, func() error {
		w.t.say(kindFault, "kill -9 of the server of %s; its manager keeps running", m.Name())
		return m.KillServer()
	})
}

func (w *walker) crash(ctx context.Context) error {
	m, _, err := w.primary(ctx)
	if err != nil {
		return err
	}
	return w.changes(ctx, func() error {
		w.down = m.Name()
		w.t.say(kindFault, "kill -9 of the server and the manager of %s", m.Name())
		return m.Crash()
	})
}

// comeBack restarts the crashed member's manager, which then rejoins the cluster automatically.
func (w *walker) comeBack(ctx context.Context) error {
	m := w.cluster.Member(w.down)
	w.t.say(kindFault, "%s is started again", m.Name())
	w.down = ""
	return m.Start(ctx)
}

// pause shows that a paused cluster takes no action: the primary's server is killed and stays down.
func (w *walker) pause(ctx context.Context) error {
	m, before, err := w.primary(ctx)
	if err != nil {
		return err
	}
	w.t.say(kindOrder, "pause")
	if err := w.cluster.Admin.Pause(ctx, "quickstart shows a pause"); err != nil {
		return err
	}
	if _, err := w.cluster.Status.Await(ctx, func(s *ha.ClusterStatus) bool { return s.Pause != nil }); err != nil {
		return err
	}
	known := w.watcher.Runs()
	w.t.say(kindFault, "kill -9 of the server of %s; expecting no automatic action for %v", m.Name(), pauseFor)
	if err := m.KillServer(); err != nil {
		return err
	}
	quiet, cancel := context.WithTimeout(ctx, pauseFor)
	defer cancel()
	if w.watcher.AwaitNew(quiet, known) == nil {
		return errors.New("a server was made writable during the pause")
	}
	after, err := w.cluster.Admin.Status(ctx)
	if err != nil {
		return err
	}
	if after.Term != before.Term || after.Primary != before.Primary {
		return fmt.Errorf("the primary or term changed during the pause, from %s in term %d to %s in term %d", before.Primary, before.Term, after.Primary, after.Term)
	}
	w.t.say(kindNote, "still term %d, still %s, still no server that accepts writes", after.Term, after.Primary)
	return nil
}

func (w *walker) resume(ctx context.Context) error {
	return w.changes(ctx, func() error {
		w.t.say(kindOrder, "resume")
		return w.cluster.Admin.Resume(ctx)
	})
}

// compare stops the writer, waits until every member has every row, and shuts the members down
// cleanly, the primary last.
func (w *walker) compare(ctx context.Context) error {
	w.stopWriting()
	w.writing.Wait()
	p, _, err := w.primary(ctx)
	if err != nil {
		return err
	}
	for _, m := range w.cluster.Members {
		n, err := testbed.AwaitSame(ctx, p, m)
		if err != nil {
			return err
		}
		w.t.say(kindNote, "%s has %d rows", m.Name(), n)
	}
	if w.result.Terms, err = w.cluster.Admin.History(ctx); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(w.cluster.Members), func(m testbed.Member) bool { return m == p })
	for _, m := range append(others, p) {
		limited, cancel := context.WithTimeout(ctx, stopLimit)
		err := m.Stop(limited)
		cancel()
		if err != nil {
			return fmt.Errorf("end %s: %w", m.Name(), err)
		}
	}
	return nil
}
