// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
)

// ledger holds the progress of a run. Concurrent steps share one ledger.
type ledger struct {
	mu sync.Mutex
	Progress
}

func (l *ledger) record(s Step) Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Steps[s.Name]
}

// groups splits the plan into groups of steps that may run concurrently, and yields the groups in
// order.
func (r *Runner) groups() iter.Seq[[]Step] {
	return func(yield func([]Step) bool) {
		steps := r.Plan.Steps
		for len(steps) > 0 {
			n := 1
			for r.Parallel > 1 && n < len(steps) && steps[n].Together {
				n++
			}
			if !yield(steps[:n]) {
				return
			}
			steps = steps[n:]
		}
	}
}

// together runs steps concurrently, up to the parallelism limit. After a failure it starts no
// further step, but waits for the running ones, because interrupting them would leave their outcome
// unknown.
func (r *Runner) together(ctx context.Context, steps []Step, l *ledger) error {
	if len(steps) == 1 {
		return r.step(ctx, steps[0], l)
	}
	one := r.serialized()
	errs := make([]error, len(steps))
	free := make(chan struct{}, r.Parallel)
	var failed atomic.Bool
	var running sync.WaitGroup
	for i, s := range steps {
		free <- struct{}{}
		if failed.Load() {
			break
		}
		running.Go(func() {
			defer func() { <-free }()
			errs[i] = one.step(ctx, s, l)
			if errs[i] != nil {
				failed.Store(true)
			}
		})
	}
	running.Wait()
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) == 1 {
		return errs[0]
	}
	return errors.Join(errs...)
}

// serialized returns a copy of the runner in which each callback is called by only one goroutine at
// a time. Report is not blocked while Confirm waits for the operator.
func (r *Runner) serialized() *Runner {
	one := *r
	var reports, questions, secrets sync.Mutex
	if r.Report != nil {
		one.Report = func(e Event) {
			reports.Lock()
			defer reports.Unlock()
			r.Report(e)
		}
	}
	if r.Confirm != nil {
		one.Confirm = func(ctx context.Context, question string) (bool, error) {
			questions.Lock()
			defer questions.Unlock()
			return r.Confirm(ctx, question)
		}
	}
	if r.Secret != nil {
		one.Secret = func(ctx context.Context, name string) (string, error) {
			secrets.Lock()
			defer secrets.Unlock()
			return r.Secret(ctx, name)
		}
	}
	return &one
}
