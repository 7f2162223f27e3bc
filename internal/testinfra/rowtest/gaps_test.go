// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

func TestGaps(t *testing.T) {
	const ms = time.Millisecond
	var g rowtest.Gaps
	if gap := g.Add(500 * ms); gap != 0 {
		t.Errorf("the first has a gap of %v", gap)
	}
	g.Add(505 * ms)
	g.Add(2 * time.Second)
	if longest, n := g.Measured(2100 * ms); longest != 1495*ms || n != 3 {
		t.Errorf("longest %v of %d, want 1.495s of 3", longest, n)
	}
	g.Mark()
	g.Add(2010 * ms)
	if longest, n := g.Measured(2012 * ms); longest != 10*ms || n != 1 {
		t.Errorf("since the mark: longest %v of %d, want 10ms of 1", longest, n)
	}
	if longest, _ := g.Measured(3 * time.Second); longest != 990*ms {
		t.Errorf("the one that goes on: %v, want 990ms", longest)
	}
	g.MarkAt(4 * time.Second)
	if gap := g.Add(4001 * ms); gap != ms {
		t.Errorf("gap %v since the mark, want 1ms", gap)
	}
	h := g.Histogram()
	if h.Longest != 1495*ms || h.Counts[0] != 2 || h.Counts[1] != 1 || h.Counts[5] != 1 {
		t.Errorf("histogram %+v; want a longest gap of 1.495s, and counts of 2, 1 and 1", h)
	}
	if len(h.Edges())+1 != len(h.Counts) {
		t.Errorf("%d edges for %d classes", len(h.Edges()), len(h.Counts))
	}
}
