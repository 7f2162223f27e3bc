// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/internal/pair"
)

// This file simulates the suspension of one of two hosts, and what its store node sees of that.

// shortestSuspension is what the proof assumes.
const shortestSuspension = 3 * time.Second

func (h *pairHost) suspended() bool { return h.m.sharer.asleep }

// suspends is called when a host is suspended.
func (p *twoHosts) suspends(m *member) {
	if p != nil {
		p.judge.faults++
		p.hosts[m.i].suspendedAt = p.c.now
	}
}

// resumes advances one of the host's clocks. They do not advance otherwise, because a node that runs sees no gap in them.
func (p *twoHosts) resumes(m *member) {
	if p == nil {
		return
	}
	c, h := p.c, &p.hosts[m.i]
	clocks := [...]*time.Duration{&h.clocks.Steady, &h.clocks.Wall, &h.clocks.Hardware}
	*clocks[c.draw(m.i, drawMisc)%uint64(len(clocks))] += max(time.Duration(c.now-h.suspendedAt), shortestSuspension)
	c.after(c.span(m.i, drawMisc, 0, pair.TickInterval), h.tick)
}

// tick lets the node read the clocks.
func (h *pairHost) tick() {
	if !h.running || h.suspended() {
		return
	}
	var pause time.Duration
	h.voter.Contested = h.contested
	h.voter, pause = h.voter.Tick(h.clocks)
	if pause > 0 {
		h.m.tell("store node notices a suspension of %v", pause.Round(time.Millisecond))
	}
}
