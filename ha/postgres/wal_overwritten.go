// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/savedwal"
)

// A standby whose WAL was overwritten by the other side of a fork (see savedwal.Witness) has its own side only
// in its tables. A restart would replay the other side over them, and a promotion would read the overwritten
// records again. The engine therefore does neither, and leaves the server running for the operator.

// walWatch runs the witness in the background.
type walWatch struct {
	savedwal.Witness

	mu      sync.Mutex
	busy    bool
	began   time.Time
	checked [2]ha.LSN // the standby's positions at the last check
	// streamed is when the standby was last seen streaming. It is zero once the interruption has been handled.
	streamed time.Time
}

// watchWAL handles the observation of a running standby. It checks the WAL at most once a second, and not while
// an idle standby is streaming.
func (cu *custodian) watchWAL(o ha.Observation) {
	w, positions := &cu.walWatch, [2]ha.LSN{o.LSN, o.Applied}
	lift := cu.mayLiftBar(o)
	w.mu.Lock()
	defer w.mu.Unlock()
	if first := w.began.IsZero() && w.streamed.IsZero(); o.Streaming || first { // the stream may have ended before this manager started
		w.streamed = time.Now()
	}
	idle := o.Streaming && positions == w.checked && !lift
	if w.busy || idle || time.Since(w.began) < time.Second || !cu.reconnectWatch.isActive() {
		return
	}
	w.busy, w.began = true, time.Now()
	streamed := w.streamed
	bar := !streamed.IsZero() && time.Since(streamed) >= gateDelay
	cu.tasks.run(func(ctx context.Context) {
		at, err := w.Advance(ctx, o)
		if lift && !cu.receivesWAL(&o) {
			var cerr error
			lift, cerr = cu.recheckBar(ctx)
			err = errors.Join(err, cerr)
		}
		if at != 0 && (o.Streaming || cu.gate.Marks().Allow(custody.Start)) {
			err = cu.ops.Do(ctx, cu.holdIfOverwritten) // an operation may have replaced the data meanwhile
		} else if at == 0 && lift {
			err = errors.Join(err, cu.ops.Do(ctx, cu.liftBar))
		} else if at == 0 && bar {
			err = errors.Join(err, cu.ops.Do(ctx, cu.barInterrupted))
		}
		if err != nil && !errors.Is(err, ha.ErrDataAtRisk) {
			cu.log.Debug("cannot note the last WAL record of this standby", zap.Error(err))
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.busy = false
		if err == nil {
			w.checked = positions
		}
		if bar && err == nil && w.streamed.Equal(streamed) {
			w.streamed = time.Time{}
		}
	})
}

// holdIfOverwritten returns a hold if the WAL was overwritten. It then also ends the stream.
func (cu *custodian) holdIfOverwritten(ctx context.Context) error {
	o, err := cu.observe(ctx)
	if err != nil || !o.Answers || o.Writable {
		o = ha.Observation{}
	}
	held := cu.holdAt(cu.walWatch.Check(o))
	if held == nil || !cu.programs.caps().conninfoReload {
		return held
	}
	d, err := cu.conf.ReadRole()
	if err == nil && d.Upstream.Address != "" {
		err = cu.setGate(ctx, d.Upstream, true, false)
	}
	return joinCleanup(held, err)
}

// checkMayReplay returns an error if a stopped server must not start, because its WAL was overwritten.
func (cu *custodian) checkMayReplay() error {
	at, err := cu.walWatch.CheckStopped()
	if held := cu.holdAt(at); held != nil {
		return fmt.Errorf("%w: %v", ha.ErrNeedsRejoin, held) // the rejoin raises the alarm
	}
	return err
}

// holdAt passes the result of a check to the gate, and returns its verdict on a start.
func (cu *custodian) holdAt(at ha.LSN) error {
	if at != 0 && cu.gate.Marks().Overwritten == 0 {
		cu.log.Error("this standby's WAL was overwritten; do not restart its server", zap.Stringer("lsn", at))
	}
	return cu.gate.CheckStart(at)
}
