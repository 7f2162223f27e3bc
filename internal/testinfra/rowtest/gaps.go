// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest

import (
	"sync"
	"time"
)

// Gaps measures the time between acknowledgements. All methods may be called from any goroutine.
type Gaps struct {
	mu      sync.Mutex
	last    time.Duration // time of the latest acknowledgement, or of the start of the measurement
	longest time.Duration // longest gap since the start of the measurement
	number  int           // number of acknowledgements since the start of the measurement
	all     Histogram
}

// Histogram counts gaps by bucket.
type Histogram struct {
	Counts  [len(gapEdges) + 1]int
	Longest time.Duration
}

// gapEdges holds the upper bounds of the buckets. The last bucket has none.
var gapEdges = [...]time.Duration{ // read-only
	10 * time.Millisecond, 30 * time.Millisecond, 100 * time.Millisecond, 300 * time.Millisecond, time.Second,
	2 * time.Second, 3 * time.Second, 5 * time.Second, 7 * time.Second, 10 * time.Second, 20 * time.Second, 60 * time.Second,
}

// Edges returns the upper bounds of a histogram's buckets. The last bucket has none.
func (Histogram) Edges() []time.Duration { return append([]time.Duration(nil), gapEdges[:]...) }

// Add records an acknowledgement and returns the time since the previous one, or since the start of
// the measurement. The very first acknowledgement has no gap.
func (g *Gaps) Add(now time.Duration) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	gap := now - g.last
	if g.last == 0 {
		gap = 0
	}
	g.last = now
	g.number++
	if gap == 0 {
		return 0
	}
	i := 0
	for i < len(gapEdges) && gap >= gapEdges[i] {
		i++
	}
	g.all.Counts[i]++
	g.all.Longest = max(g.all.Longest, gap)
	g.longest = max(g.longest, gap)
	return gap
}

// Mark starts a measurement at the last acknowledgement.
func (g *Gaps) Mark() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.longest, g.number = 0, 0
}

// MarkAt starts a measurement at the given time.
func (g *Gaps) MarkAt(now time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.longest = 0
	g.number = 0
	g.last = now
}

// Measured returns the longest gap and the number of acknowledgements since the measurement
// started. The time since the latest acknowledgement also counts as a gap.
func (g *Gaps) Measured(now time.Duration) (longest time.Duration, acknowledged int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return max(g.longest, now-g.last), g.number
}

// Histogram returns all gaps so far.
func (g *Gaps) Histogram() Histogram {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.all
}
