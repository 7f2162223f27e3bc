// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// Backup tools retry for minutes if their repository is unreachable. A change of role uses the archive several
// times, so after one timeout the archive is skipped until it has responded to a probe.

const (
	probeInterval = 15 * time.Second
	probeTimeout  = 10 * time.Second
	// minSkip lets a change of role finish even if the archive responds to probes, but not to other requests.
	minSkip = 5 * time.Second
	// The bounds of callTimeout.
	minCallTimeout, maxCallTimeout = 2 * time.Second, 5 * time.Second
	// StoreTimeout is the least time that a change of role waits for one file to be archived.
	StoreTimeout = 5 * time.Second
)

// unusedTimeline names a history file that no archive has.
const unusedTimeline = 1<<31 - 1

var errSkipped = errors.New("the WAL archive is skipped until it responds again")

// outage holds what is known about the archive's availability.
type outage struct {
	sync.Mutex
	skipped     time.Time     // when a call last timed out; zero once the archive has responded
	unreachable bool          // the last probe timed out
	fastest     time.Duration // of all probes
}

// Skip records that a call of the archive has timed out.
func (ar *Archive) Skip() {
	ar.outage.Lock()
	defer ar.outage.Unlock()
	ar.outage.skipped = time.Now()
}

// Skipped reports whether replication and changes of role must proceed without the archive.
func (ar *Archive) Skipped() bool {
	ar.outage.Lock()
	defer ar.outage.Unlock()
	return ar.outage.unreachable || !ar.outage.skipped.IsZero()
}

// Unreachable reports whether the last probe timed out.
func (ar *Archive) Unreachable() bool {
	ar.outage.Lock()
	defer ar.outage.Unlock()
	return ar.outage.unreachable
}

// callTimeout returns how long restore_command may take to report a missing file. It is longer for a tool that is always slow.
func (ar *Archive) callTimeout() time.Duration {
	ar.outage.Lock()
	defer ar.outage.Unlock()
	return min(minCallTimeout+2*ar.outage.fastest, maxCallTimeout)
}

// unlessSkipped runs a call for which a change of role may be waiting. The call must end when ctx does.
func (ar *Archive) unlessSkipped(ctx context.Context, call func() error) error {
	if ar.Skipped() {
		return errSkipped
	}
	began := time.Now()
	err := call()
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && time.Since(began) >= minCallTimeout {
		ar.Skip()
	}
	return err
}

// SkipUnlessResponding distinguishes an unreachable archive from a slow transfer, by asking for a file that does not exist.
func (ar *Archive) SkipUnlessResponding(ctx context.Context) {
	if ar.Skipped() {
		return
	}
	if _, _, err := ar.fetchHistory(ctx, unusedTimeline, ar.callTimeout()); errors.Is(err, errNoResponse) && ctx.Err() == nil {
		ar.log.Warn("continuing without the WAL archive until it responds", zap.Error(err))
		ar.Skip()
	}
}

// Probe checks periodically that restore_command returns, until ctx is done. The exit status is ignored, because
// it does not distinguish a missing file from a failure.
func (ar *Archive) Probe(ctx context.Context) {
	for began := (time.Time{}); wait.For(ctx, time.Second); {
		if !ar.Skipped() && time.Since(began) < probeInterval {
			continue
		}
		began = time.Now()
		_, _, err := ar.fetchHistory(ctx, unusedTimeline, probeTimeout)
		ar.outage.record(began, time.Now(), errors.Is(err, errNoResponse))
	}
}

// record stores the result of a probe.
func (o *outage) record(began, ended time.Time, timedOut bool) {
	o.Lock()
	defer o.Unlock()
	o.unreachable = timedOut
	if timedOut {
		return
	}
	if took := ended.Sub(began); o.fastest == 0 || took < o.fastest {
		o.fastest = took
	}
	if began.After(o.skipped) && ended.Sub(o.skipped) >= minSkip {
		o.skipped = time.Time{}
	}
}

// ReportOutage adds the warning about an unreachable archive to an observation.
func (ar *Archive) ReportOutage(o *ha.Observation) {
	if ar.Unreachable() {
		o.Warnings = o.Warnings.With(readiness.ArchiveUnreachable, fmt.Sprintf("the WAL archive is unreachable: restore_command does not return within %v. "+
			"Replication and failovers continue without the archive", probeTimeout))
	}
}
