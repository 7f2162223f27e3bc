// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"time"
)

// sample is the result of injecting a fault once.
type sample struct {
	gap   time.Duration
	taken bool // another member is primary now
	lost  int  // acknowledged rows that are missing
	two   int  // rows acknowledged by a former primary
	stuck bool // the cluster did not recover by itself
}

// cell holds all repetitions of one fault in one mode.
type cell struct {
	fault fault
	mode  mode
	gaps  []time.Duration // in the order in which they were measured
	taken int
	lost  int
	two   int
	stuck int
}

func (c *cell) add(s sample) {
	c.gaps = append(c.gaps, s.gap)
	if s.taken {
		c.taken++
	}
	if s.stuck {
		c.stuck++
	}
	c.lost += s.lost
	c.two += s.two
}

// spread summarizes the distribution of gaps.
type spread struct{ min, median, p90, max time.Duration }

// spreadOf computes summary statistics for a non-empty list of write gaps. For an even count, the
// median is the mean of the two middle values. The 90th percentile uses the nearest-rank method.
func spreadOf(gaps []time.Duration) spread {
	s := slices.Sorted(slices.Values(gaps))
	n := len(s)
	return spread{
		min: s[0], max: s[n-1],
		median: (s[(n-1)/2] + s[n/2]) / 2,
		p90:    s[(9*n+9)/10-1],
	}
}
