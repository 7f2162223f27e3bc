// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/growth"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	stepLimit = 5 * time.Minute // timeout for a step that does not create a database
	stepQuiet = 2 * time.Minute // database creation times out if no member writes to its files for this long
	tellEvery = 5 * time.Second // interval between progress reports
)

// watchStep returns the context for a step. The first step creates and copies a database, which may
// take a second or several minutes, so it is canceled only if it stops making progress. The other
// steps have a timeout that is generous even on a slow machine. During a long step, the members'
// progress is printed. The caller must call end when the step is over.
func (w *walker) watchStep(founds bool) (ctx context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(w.ctx)
	done := make(chan struct{})
	w.spawn(&w.background, "progress", func() {
		defer close(done)
		began := time.Now()
		advanced, told := began, began
		sizes := map[ha.MemberID]growth.Size{}
		for testbed.Wait(ctx, time.Second); ctx.Err() == nil; testbed.Wait(ctx, time.Second) {
			now := time.Now()
			for _, m := range w.cluster.Members {
				if size := growth.Measure(filepath.Join(w.dir, string(m.Name()))); size != sizes[m.Name()] {
					sizes[m.Name()], advanced = size, now
				}
			}
			switch {
			case founds && now.Sub(advanced) > stepQuiet:
				cancel(fmt.Errorf("no member has written anything for %v", stepQuiet))
			case !founds && now.Sub(began) > stepLimit:
				cancel(fmt.Errorf("not done within %v", stepLimit))
			case now.Sub(told) >= tellEvery:
				told = now
				w.tellProgress(sizes)
			}
		}
	})
	return ctx, func() {
		cancel(context.Canceled)
		<-done
	}
}

// tellProgress prints the progress of members that are changing state.
func (w *walker) tellProgress(sizes map[ha.MemberID]growth.Size) {
	for _, m := range w.cluster.Status.Get().Members {
		switch m.Status.State {
		case ha.StateStarting, ha.StateRebuilding, ha.StatePromoting, ha.StateDemoting:
			w.t.say(kindNote, "%s is %s: %.0f MB on disk", m.Name, m.Status.State, float64(sizes[m.Name].Bytes)/1e6)
		}
	}
}
