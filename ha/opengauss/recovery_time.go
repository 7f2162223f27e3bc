// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"math"
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/internal/outage"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// recoveryMeter estimates [ha.Observation].RecoveryTime.
type recoveryMeter struct {
	mu    sync.Mutex
	once  sync.Once
	clock monotime.Clock
	meter outage.Meter
}

// addRecoveryTime adds the estimate to the observation of a server that responds.
func (mo *monitor) addRecoveryTime(ctx context.Context, pid int, o *ha.Observation) {
	if mo.cfg.DCF && o.Role == ha.RolePrimary { // observeLeader has the estimate
		return
	}
	delay, _ := givenParameters(mo.managed.parameters()).number("recovery_min_apply_delay")
	s := outage.Sample{
		Gauss: true, Process: pid, Standby: !o.Writable, End: o.LSN, From: o.Applied, Unknown: !o.Writable && (o.Recovering || delay > 0),
		Buffers: math.MaxInt64, Segment: segmentSize, // the WAL alone bounds the dirty buffers
	}
	if o.Writable {
		control, _ := mo.control.read(ctx) // 0 means no estimate
		s.From = control.Redo
	}
	mo.recovery.add(s, o)
}

// addRecoveryTime adds the estimate to the observation of a primary on shared storage. Its standbys have no WAL to replay.
func (e *SharedEngine) addRecoveryTime(ctx context.Context, pid int, o *ha.Observation) {
	if !o.Writable {
		return
	}
	from := e.readRedo()
	end, err := e.db.watch.WritePosition(ctx)
	if err != nil { // the next observation repeats the query
		return
	}
	const segment = 1 << 30
	e.db.monitor.recovery.add(outage.Sample{Gauss: true, Process: pid, End: end, From: from, Buffers: math.MaxInt64, Segment: segment}, o)
}

// add records a sample, and adds the resulting estimate to an observation.
func (r *recoveryMeter) add(s outage.Sample, o *ha.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.once.Do(func() { r.clock = monotime.Start() })
	s.At = r.clock.Since()
	r.meter = r.meter.Sampled(s)
	o.RecoveryTime = r.meter.Time()
	o.Warnings = o.Warnings.With(readiness.ReplayBacklog, r.meter.Warning())
}

// recallRecoveryTime gives a crashed primary the estimate from its last response. A primary that may have acknowledged
// unconfirmed commits gets none, so that it is restarted even if the store does not show that yet.
func (l *lastSeen) recallRecoveryTime(o *ha.Observation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	crashed := o.Role == ha.RolePrimary && !o.Clean
	if last := &l.obs; crashed && last.Writable && last.SystemID == o.SystemID && !last.Unconfirmed {
		o.RecoveryTime = last.RecoveryTime
	}
}
