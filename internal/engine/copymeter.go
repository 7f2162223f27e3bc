// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

const (
	// copyWindow is the period over which the speed of a copy is averaged, and the interval between
	// log entries about its progress.
	copyWindow = 30 * time.Second
	// firstCopyLog is the delay before the first progress message. It is short, so that an operator
	// gets an early estimate.
	firstCopyLog = 5 * time.Second
)

// CopyMeter tracks the progress of a copy and estimates the remaining time. The zero value is ready
// to use, and its methods are safe for concurrent use.
type CopyMeter struct {
	mu      sync.Mutex
	samples []copySample // oldest first; only the first one is older than copyWindow
	total   ha.Bytes
	nextLog time.Time
}

type copySample struct {
	at   time.Time
	done ha.Bytes
}

// Report records how much has been copied, and logs the progress from time to time.
func (m *CopyMeter) Report(log *zap.Logger, done, total ha.Bytes) {
	if p, due := m.record(time.Now(), done, total); due {
		log.Info("copy in progress", zap.Stringer("progress", p), zap.Uint64("bytes", uint64(done)))
	}
}

func (m *CopyMeter) record(now time.Time, done, total ha.Bytes) (p ha.CopyProgress, logDue bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.samples) == 0 || done < m.samples[len(m.samples)-1].done { // a new attempt
		m.samples, m.nextLog = nil, now.Add(firstCopyLog)
	}
	m.samples, m.total = append(m.samples, copySample{now, done}), max(total, done)
	for len(m.samples) > 1 && now.Sub(m.samples[1].at) >= copyWindow {
		m.samples = m.samples[1:]
	}
	if logDue = !now.Before(m.nextLog); logDue {
		m.nextLog = now.Add(copyWindow)
	}
	return m.estimate(now), logDue
}

// Reset records that the copy has ended.
func (m *CopyMeter) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples = nil
}

// Progress returns the current progress. If the copy has stalled, the remaining time is unknown and
// is reported as 0.
func (m *CopyMeter) Progress() ha.CopyProgress {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.estimate(time.Now())
}

func (m *CopyMeter) estimate(now time.Time) ha.CopyProgress {
	const longest = 365 * 24 * time.Hour // a longer estimate is meaningless, and could overflow
	if len(m.samples) == 0 {
		return ha.CopyProgress{}
	}
	first, last := m.samples[0], m.samples[len(m.samples)-1]
	p := ha.CopyProgress{Done: last.done, Total: m.total}
	if last.done == first.done || now.Sub(last.at) >= copyWindow {
		return p
	}
	if left := float64(last.at.Sub(first.at)) * float64(p.Total-p.Done) / float64(last.done-first.done); left < float64(longest) {
		p.Remaining = ha.Duration(time.Duration(left).Round(time.Second))
	}
	return p
}
