// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hasite_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

var errKilled = errors.New("killed")

// killed simulates a process that crashes while running a task, either within a step or just before
// or after saving its progress. The clusters still execute any requests that it has already
// submitted.
type killed struct {
	plan.Store
	mu      sync.Mutex
	moments int
	at      int
	dead    bool
	kill    context.CancelCauseFunc
}

// passes counts a crash point, and reports whether the program is still running.
func (k *killed) passes() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.moments++; k.moments == k.at {
		k.die()
	}
	return !k.dead
}

func (k *killed) die() {
	k.dead = true
	k.kill(errKilled)
}

func (k *killed) Save(ctx context.Context, p plan.Progress) error {
	if !k.passes() {
		return errKilled
	}
	if err := k.Store.Save(ctx, p); err != nil {
		return err
	}
	if !k.passes() {
		return errKilled
	}
	return nil
}

// does is a hook that runs when an operation starts, so that the process can be killed during that
// operation.
func (k *killed) does() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.moments++; k.moments != k.at {
		return
	}
	time.AfterFunc(time.Duration(k.at%5)*40*time.Millisecond, func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.die()
	})
}

// try runs a task in a program that is killed at a given point. It reports false if the task
// finished first.
func (l *lab) try(at int) func(sdr.Task, error) bool {
	return func(task sdr.Task, err error) bool {
		l.Helper()
		return l.tryOne(at, task, err)
	}
}

func (l *lab) tryOne(at int, task sdr.Task, err error) bool {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
	ctx, kill := context.WithCancelCause(l.Context())
	defer kill(nil)
	k := &killed{Store: task.Store, at: at, kill: kill}
	r := task.Runner()
	r.Store, r.Poll = k, 20*time.Millisecond
	r.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	r.Report = func(e plan.Event) {
		if e.Kind == plan.EventDo {
			k.does()
		}
	}
	err = r.Run(ctx)
	if err != nil && !errors.Is(err, errKilled) && !errors.Is(err, plan.ErrBusy) && ctx.Err() == nil { // ErrBusy means that the program's lock expired
		l.Fatalf("%s, killed at %d: %v", task.Plan.Name, at, err)
	}
	return err != nil
}

// TestKilledTasksAreResumedOrUndone kills each task at each crash point while clients write.
// Another program then resumes or undoes the task. The two sites must never accept writes at the
// same time, and a switchover must lose nothing.
func TestKilledTasksAreResumedOrUndone(t *testing.T) {
	const most = 100 // more than any task has
	t.Run("switchover", func(t *testing.T) {
		t.Parallel()
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		l.wants("north", "south")
		stopWriting := l.write()
		from, to := l.north, l.south
		for at := 1; at < most && l.try(at)(sdr.Switchover(from, to)); at++ {
			l.run(sdr.Switchover(from, to))
			l.wants(to.Name(), from.Name())
			from, to = to, from
		}
		l.has(l.there(), stopWriting())
	})
	t.Run("switchover taken back", func(t *testing.T) {
		t.Parallel()
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		l.wants("north", "south")
		stopWriting := l.write()
		from, to := l.north, l.south
		backs := 0
		for at := 1; at < most && l.try(at)(sdr.Switchover(from, to)); at++ {
			if left, err := sdr.Unfinished(t.Context(), from, to); err != nil {
				t.Fatal(err)
			} else if left == nil && l.writable(to) {
				from, to = to, from // the program was killed after the task had finished and been saved
				continue
			}
			task, err := sdr.Switchover(from, to)
			if err != nil {
				t.Fatal(err)
			}
			r := task.Runner()
			r.Poll = 20 * time.Millisecond
			switch err := r.Undo(t.Context()); {
			case err == nil:
				backs++
				l.wants(from.Name(), to.Name())
				continue
			case !errors.Is(err, plan.ErrNoWayBack):
				t.Fatalf("killed at %d, taken back: %v", at, err)
			}
			l.run(sdr.Switchover(from, to))
			l.wants(to.Name(), from.Name())
			from, to = to, from
		}
		if backs == 0 {
			t.Error("no killed task was undone, want at least one")
		}
		l.has(l.there(), stopWriting())
	})
	t.Run("failover and return", func(t *testing.T) {
		t.Parallel()
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		l.wants("north", "south")
		stopWriting := l.write()
		from, to := l.north, l.south
		for at, more := 1, true; at < most && more; at++ {
			more = l.try(at)(sdr.Failover(to, from))
			l.run(sdr.Failover(to, from))
			more = l.try(at)(sdr.Return(to, from)) || more
			l.run(sdr.Return(to, from))
			l.wants(to.Name(), from.Name())
			from, to = to, from
		}
		stopWriting()
	})
}
